//! A node's own small ext4 file system, in an image file.

use std::fs::{self, File};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rustix::fs::{FallocateFlags, fallocate, statvfs};

use crate::nemesis::sandbox::run;

pub(crate) const MIB: u64 = 1024 * 1024;
const SIZE: u64 = 256 * MIB;

pub(crate) struct Disk {
    mount_point: PathBuf,
    image: PathBuf,
}

impl Disk {
    /// Mounts a new file system over a directory. It begins with a copy of what is there.
    pub(crate) fn over(directory: PathBuf) -> Self {
        let disk = Self { image: directory.with_extension("img"), mount_point: directory };
        disk.format();
        disk.mount();
        disk
    }

    /// Checked at every use: none of these faults may reach a file system of the machine.
    pub(crate) fn path(&self) -> &Path {
        let device = |path: &Path| path.metadata().unwrap().dev();
        assert_ne!(device(&self.mount_point), device(self.mount_point.parent().unwrap()), "the disk is not mounted");
        &self.mount_point
    }

    /// Leaves only what the directory began with: the node's certificate.
    pub(crate) fn wipe(&self) {
        self.offline(|| self.format());
    }

    /// Loses what was not synced.
    pub(crate) fn cut_power(&self) {
        run(Command::new("xfs_io").args(["-x", "-c", "shutdown"]).arg(self.path().join("lost+found")));
        self.offline(|| ());
    }

    pub(crate) fn save(&self) {
        self.offline(|| run(Command::new("cp").arg(&self.image).arg(self.image.with_extension("saved"))));
    }

    pub(crate) fn roll_back(&self) {
        self.offline(|| fs::rename(self.image.with_extension("saved"), &self.image).unwrap());
    }

    pub(crate) fn fill(&self, leave: u64) {
        let ballast = File::create(self.path().join("ballast")).unwrap();
        let space = statvfs(self.path()).unwrap();
        let size = (space.f_bavail * space.f_frsize).saturating_sub(leave).max(1);
        let filled = fallocate(&ballast, FallocateFlags::empty(), 0, size);
        assert!(matches!(filled, Ok(()) | Err(rustix::io::Errno::NOSPC)), "{filled:?}");
    }

    pub(crate) fn free(&self) {
        if fs::remove_file(self.path().join("ballast")).is_ok() {
            // Otherwise a power cut brings it back.
            let _ = File::open(self.path()).and_then(|directory| directory.sync_all());
        }
    }

    /// Changes bytes of a file, or of each file of a directory.
    pub(crate) fn corrupt(&self, name: &str, rng: &mut StdRng) {
        let files = run(Command::new("find").arg(self.path()).args(["-type", "f", "-size", "+0"]));
        let target = self.path().join(name);
        files.lines().map(Path::new).filter(|file| file.starts_with(&target)).for_each(|file| corrupt_file(file, rng));
    }

    pub(crate) fn discard(&self) {
        self.unmount();
        fs::remove_file(&self.image).unwrap();
    }

    fn format(&self) {
        let _ = fs::remove_file(&self.image);
        File::create(&self.image).unwrap().set_len(SIZE).unwrap();
        run(Command::new("mkfs.ext4")
            .args(["-q", "-m0", "-b4096", "-Elazy_journal_init", "-d"])
            .arg(&self.mount_point)
            .arg(&self.image));
    }

    fn offline<T>(&self, change: impl FnOnce() -> T) {
        self.unmount();
        change();
        self.mount();
    }

    fn mount(&self) {
        run(Command::new("mount").args(["-o", "loop,noinit_itable"]).arg(&self.image).arg(&self.mount_point));
    }

    fn unmount(&self) {
        run(Command::new("umount").arg(&self.mount_point));
    }
}

fn corrupt_file(path: &Path, rng: &mut StdRng) {
    const BLOCK: usize = 64;
    let bytes = fs::read(path).unwrap();
    // Most of a database file is empty.
    let used: Vec<_> = bytes.chunks(BLOCK).enumerate().filter(|(_, block)| *block != [0; BLOCK]).collect();
    let file = File::options().write(true).open(path).unwrap();
    let count = used.len().min(1 << rng.random_range(0..7));
    for _ in 0..count {
        let (number, block) = used.choose(rng).unwrap();
        let at = number * BLOCK + rng.random_range(0..block.len());
        file.write_all_at(&[bytes[at] ^ rng.random_range(1..=u8::MAX)], at as u64).unwrap();
    }
    file.sync_all().unwrap();
}
