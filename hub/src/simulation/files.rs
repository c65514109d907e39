//! What is on a simulated disk, and what a crash leaves of it.

use std::collections::{BTreeMap, BTreeSet};

use super::dice::Dice;
use crate::storage::WriteBatch;

/// A write is torn only between sectors.
const SECTOR: usize = 512;

/// A file that is written in place.
#[derive(Debug, Default)]
pub(super) struct BlockFile {
    /// As a process reads it.
    pub(super) cached: Vec<u8>,
    durable: Vec<u8>,
    unsynced: Vec<(usize, Vec<u8>)>,
}

impl BlockFile {
    pub(super) fn write(&mut self, offset: usize, data: &[u8]) {
        overwrite(&mut self.cached, offset, data);
        self.unsynced.push((offset, data.to_vec()));
    }

    pub(super) fn set_length(&mut self, length: usize) {
        resize(&mut self.cached, length);
    }

    pub(super) fn sync(&mut self) {
        resize(&mut self.durable, self.cached.len());
        for (offset, data) in self.unsynced.drain(..) {
            overwrite(&mut self.durable, offset, &data);
        }
    }

    /// Of what was not synced, any sectors are there, and the new length or the old.
    pub(super) fn cut_power(&mut self, dice: &Dice) {
        if dice.percent(50) {
            resize(&mut self.durable, self.cached.len());
        }
        let chance = dice.pick(&[0, 50, 95, 100]);
        for (offset, data) in self.unsynced.drain(..) {
            for (number, sector) in data.chunks(SECTOR).enumerate().filter(|_| dice.percent(chance)) {
                overwrite(&mut self.durable, offset + number * SECTOR, sector);
            }
        }
        self.cached.clone_from(&self.durable);
    }
}

fn overwrite(file: &mut [u8], offset: usize, data: &[u8]) {
    if let Some(part) = file.get_mut(offset..offset + data.len()) {
        part.copy_from_slice(data);
    }
}

/// `Vec::resize` fills byte by byte in a build without optimisation.
fn resize(file: &mut Vec<u8>, length: usize) {
    file.truncate(length);
    file.extend_from_slice(&vec![0; length - file.len()]);
}

/// A directory of files that are written whole.
#[derive(Debug, Default)]
pub(super) struct Folder {
    pub(super) files: BTreeMap<String, WholeFile>,
    durable: BTreeMap<String, WholeFile>,
}

#[derive(Debug, Clone)]
pub(super) struct WholeFile {
    pub(super) content: Vec<u8>,
    pub(super) synced: bool,
}

impl Folder {
    pub(super) fn sync_names(&mut self) {
        self.durable.clone_from(&self.files);
    }

    /// Each name is as it was last synced or as it is, and a file that was not synced is cut short.
    pub(super) fn cut_power(&mut self, dice: &Dice) {
        let names: BTreeSet<&String> = self.files.keys().chain(self.durable.keys()).collect();
        let survivor = |name: &String| {
            let WholeFile { mut content, synced } = dice.pick(&[&self.files, &self.durable]).get(name)?.clone();
            if !synced {
                content.truncate(dice.index(content.len() + 1));
            }
            Some((name.clone(), WholeFile { content, synced: true }))
        };
        self.files = names.into_iter().filter_map(survivor).collect();
        self.sync_names();
    }
}

/// Stands for sled: nothing in it is durable.
#[derive(Debug, Default)]
pub(super) struct Rows {
    pub(super) rows: BTreeMap<Vec<u8>, Vec<u8>>,
    batches: Vec<WriteBatch>,
}

impl Rows {
    pub(super) fn commit(&mut self, batch: WriteBatch) {
        for range in &batch.remove {
            self.rows.retain(|key, _| !range.contains(key));
        }
        for (key, value) in batch.write.iter().cloned() {
            match value {
                Some(value) => self.rows.insert(key, value),
                None => self.rows.remove(&key),
            };
        }
        self.batches.push(batch);
    }

    /// The last batches are lost, and sometimes an earlier one.
    pub(super) fn crash(&mut self, dice: &Dice) {
        let mut batches = std::mem::take(self).batches;
        batches.truncate(batches.len().saturating_sub(dice.pick(&[0, 0, 1, 3, 30])));
        if !batches.is_empty() && dice.percent(20) {
            batches.remove(dice.index(batches.len()));
        }
        batches.into_iter().for_each(|batch| self.commit(batch));
    }
}
