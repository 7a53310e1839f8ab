#!/usr/bin/env bash
# Runs tests of the engine on an emulated processor with AVX-512 IFMA, for machines that have none.
#
#   scripts/emulate_ifma.sh                                     the quick tests of the kernels
#   scripts/emulate_ifma.sh field_and_fft 'proofs two_proofs'   test programs, each with its arguments
#
# A test program is a file of core/*/tests, or zkp_kernels or zkp_engine for the unit tests. Each runs first on the
# host's own backend, which also generates the tests' trusted setup, and then in Bochs on one thread.
# Needs cargo and, on Debian 12:
#   apt-get install bochs bochsbios bochs-term vgabios busybox-static cpio isolinux syslinux-common xorriso
# Its Bochs has a debugger and is slow. BOCHS=FILE takes another, built from Bochs' source with
#   ./configure --with-nogui --enable-x86-64 --enable-cpu-level=6 --enable-avx --enable-evex --enable-all-optimizations \
#     --enable-pci --enable-cdrom --disable-plugins --disable-docbook --disable-readline --disable-voodoo
# LIMIT is the emulator's time-out in seconds (default 3600).
set -euo pipefail
cd "$(dirname "$0")/../core"
[ $# -gt 0 ] || set -- smoke dispatch sqrt zkp_kernels
export RAYON_NUM_THREADS=1 RUST_TEST_THREADS=1
# Bochs 2.7 emulates ADCX and ADOX differently from real CPUs and QEMU. The flag gets its own target folder.
export RUSTFLAGS="--cfg without_adx" CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/target}/emulated

work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT
root=$work/root iso=$work/iso
mkdir -p "$root"/{bin,dev,proc,tests,tmp} "$iso"

echo "=== Tests, built and run on this processor"
cargo test --release --no-run -p zkp-kernels -p zkp-engine 2>&1 | tee "$work/build" | grep -E '^(error|warning)' || true
for command in "$@"; do
    name=${command%% *}
    program=$(sed -n "s/^ *Executable .*(\(.*\/$name-[0-9a-f]*\))\$/\1/p" "$work/build")
    [ -n "$program" ] || { echo "There is no test program $name." >&2; tail -5 "$work/build" >&2; exit 2; }
    program=$(realpath "$program")
    # shellcheck disable=SC2086 # The arguments are words.
    (set -f; "$program" ${command#"$name"} | grep '^test result')
    strip -o "$root/tests/$name" "$program"
    echo "$command" >> "$root/commands"
    for library in $(ldd "$program" | grep -o '/[^ ]*'); do
        install -D "$library" "$root$library"
    done
    made=$(dirname "$program")/../../tmp # CARGO_TARGET_TMPDIR
done
made=$(realpath "$made")
mkdir -p "$root$made"
cp -r "$made/." "$root$made"

echo "=== A disk with Linux and the tests"
(
    cd "$work"
    package=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: \(linux-image-[0-9]\)/\1/p' | head -1)
    apt-get download "$package" >/dev/null 2>&1
    dpkg -x linux-image-*.deb kernel
    cp kernel/boot/vmlinuz-* "$iso/linux"
)
cp "$(command -v busybox)" "$root/bin/busybox"
ln -s busybox "$root/bin/sh"
cat > "$root/init" <<'END'
#!/bin/sh
export PATH=/bin RAYON_NUM_THREADS=1 RUST_TEST_THREADS=1 RUST_BACKTRACE=1
busybox mount -t proc proc /proc
busybox mount -t devtmpfs dev /dev
busybox grep -q avx512ifma /proc/cpuinfo && echo "=== This processor has AVX-512 IFMA"
cd /tests
while read -r command; do
    echo "=== $command"
    sh -c "./$command" 2>&1 </dev/null
    echo "=== exit $?"
done < /commands
echo "=== end"
busybox sleep 1
busybox poweroff -f
END
chmod +x "$root/init"
(cd "$root" && find . | cpio -o -H newc --quiet | gzip -1) > "$iso/initrd"
cp /usr/lib/ISOLINUX/isolinux.bin /usr/lib/syslinux/modules/bios/ldlinux.c32 "$iso"
# Features that Linux 6.1 has to leave alone: FSRM (580), as it copies memory wrongly where ERMS is off, which Bochs'
# BIOS leaves so; PKU (515), XSAVEC (321) and XSAVES (323), whose areas Bochs 2.7 describes wrongly.
cat > "$iso/isolinux.cfg" <<'END'
default linux
label linux
kernel linux
append initrd=initrd console=ttyS0,115200 quiet nokaslr mitigations=off lpj=1000000 clearcpuid=580,515,321,323
END
xorriso -as mkisofs -quiet -o "$work/disk" -b isolinux.bin -c boot.cat \
    -no-emul-boot -boot-load-size 4 -boot-info-table "$iso" 2>/dev/null

echo "=== Bochs"
cd "$work"
cat > settings <<END
cpu: model=corei7_icelake_u, ips=200000000
memory: guest=2048, host=2048
romimage: file=/usr/share/bochs/BIOS-bochs-latest
vgaromimage: file=/usr/share/bochs/VGABIOS-lgpl-latest
ata0-master: type=cdrom, path=disk, status=inserted
boot: cdrom
com1: enabled=1, mode=file, dev=output
display_library: $([ -n "${BOCHS-}" ] && echo nogui || echo term)
log: log
info: action=ignore
error: action=ignore
END
# Log messages are ignored, because Bochs can deadlock when its timer logs during another message.
echo c > continue # what the debugger of Debian's Bochs is to do
: > output
if [ -n "${BOCHS-}" ]; then emulator=("$BOCHS" -q -f settings)
else emulator=(script -qc "bochs -q -f settings -rc continue" /dev/null); fi
TERM=xterm timeout "${LIMIT:-3600}" "${emulator[@]}" </dev/null >screen 2>&1 &
tail -n +1 -f --pid=$! output
passed=$(grep -c '^=== exit 0' output || true)
echo "=== $passed of $# passed in the emulator, ${SECONDS} s in all"
grep -q '^=== This processor has AVX-512 IFMA' output || { echo "Linux found no AVX-512 IFMA there." >&2; exit 1; }
[ "$passed" = $# ]
