#!/usr/bin/env bash
# guest.sh DIRECTORY COMMAND: runs COMMAND in DIRECTORY on Debian's kernel, with cgroup v2, in software emulation and without
# a network card. The guest reads /usr, DIRECTORY and the directory of hubctl, and writes to none of them.
# GUEST_FILES is the directory of the unpacked kernel and busybox.
set -eu
tmp=$(mktemp -d); trap 'rm -rf "$tmp"' EXIT
case=$(realpath "$1") files=$GUEST_FILES programs=$(dirname "$(realpath "$(command -v hubctl)")")
mkdir -p "$tmp"/root/{usr,proc,sys,dev,tmp,etc,case,programs,modules}; cd "$tmp/root"
cp "$files/bin/busybox" .
find "$files" \( -path '*/virtio/virtio*.ko' -o -path '*/9p/*.ko' -o -name netfs.ko -o -name fscache.ko \) -exec cp {} modules \;
for name in bin sbin lib lib64; do ln -s "usr/$name" "$name"; done
echo 'nameserver 127.0.0.1' >etc/resolv.conf
cat >init <<END
#!/busybox sh
b=/busybox
\$b mount -t proc proc /proc; \$b mount -t sysfs sys /sys; \$b mount -t devtmpfs dev /dev; \$b mount -t tmpfs tmp /tmp
\$b mount -t cgroup2 cgroup /sys/fs/cgroup; echo +memory >/sys/fs/cgroup/cgroup.subtree_control
for name in virtio_ring virtio virtio_pci_modern_dev virtio_pci_legacy_dev virtio_pci netfs fscache 9pnet 9pnet_virtio 9p; do \$b insmod /modules/\$name.ko; done
for name in usr case programs; do \$b mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 \$name /\$name; done
\$b ip link set lo mtu 1500 up; ulimit -n 65536; cd /case; echo
PATH=/programs:/usr/bin:/usr/sbin HOME=/tmp /usr/bin/bash -c '$2'
\$b poweroff -f
END
chmod +x init; find . | ./busybox cpio -o -H newc >../initrd 2>/dev/null
share() { echo "local,path=$2,mount_tag=$1,security_model=none,readonly=on,multidevs=remap"; }
# With -icount, the clock of the guest follows its instructions, so a busy host causes no timeouts.
timeout 1800 qemu-system-x86_64 -accel tcg -icount shift=0 -cpu Westmere -m 3072 -nic none -display none -monitor none -serial stdio -no-reboot \
  -kernel "$files"/boot/vmlinuz-* -initrd ../initrd -append 'console=ttyS0 loglevel=1 panic=-1 mitigations=off' \
  -virtfs "$(share usr /usr)" -virtfs "$(share case "$case")" -virtfs "$(share programs "$programs")" </dev/null | stdbuf -oL tr -d '\r'
