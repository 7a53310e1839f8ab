//! Files of curve points, written atomically and verified by a checksum when read.

use ark_ec::AffineRepr;
use ark_ff::BigInt;
use sha2::{Digest, Sha256};
use std::io::{self, Read, Write};
use std::path::Path;
use zkp_kernels::{Fq, G1Affine};

const MAGIC: &[u8; 16] = b"zkp-grid-pts/4\0\0";
/// Bytes of the header before the checksum.
const HEAD: usize = 16 + 32 + 4 + 8 + 8;
const HEADER: usize = HEAD + 32;
const POINT: usize = 64;
/// Points that are read at a time.
const CHUNK: usize = 1 << 12;

/// Which points of a setup a file holds.
#[derive(Clone, Copy, Debug)]
pub struct Part {
    pub srs_id: [u8; 32],
    /// A number for each kind of points.
    pub kind: usize,
    pub start: usize,
    pub count: usize,
}

impl Part {
    fn head(&self) -> Vec<u8> {
        let mut out = MAGIC.to_vec();
        out.extend_from_slice(&self.srs_id);
        out.extend_from_slice(&(self.kind as u32).to_le_bytes());
        out.extend_from_slice(&(self.start as u64).to_le_bytes());
        out.extend_from_slice(&(self.count as u64).to_le_bytes());
        out
    }
}

/// Writes to a temporary name and then renames it, so that readers never see a partial file.
pub fn write_atomically(path: &Path, parts: &[&[u8]], secret: bool) -> io::Result<()> {
    let mut name = path.file_name().unwrap_or_default().to_os_string();
    // Not the process id, which repeats between containers that share a volume.
    let unique = getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?;
    name.push(format!(".{unique:016x}.tmp"));
    let temporary = path.with_file_name(name);
    let mut options = std::fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    if secret {
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    }
    #[cfg(not(unix))]
    let _ = secret;
    let result = (|| {
        let mut file = options.open(&temporary)?;
        for part in parts {
            file.write_all(part)?;
        }
        file.sync_all()?;
        std::fs::rename(&temporary, path)
    })();
    if result.is_err() {
        let _ = std::fs::remove_file(&temporary);
    }
    result
}

/// Writes points in the field's internal form, least significant limb first.
pub fn write_points(path: &Path, part: &Part, points: &[G1Affine]) -> io::Result<()> {
    let mut body = vec![0; points.len() * POINT];
    for (out, p) in body.as_chunks_mut::<POINT>().0.iter_mut().zip(points) {
        let limbs = p.x.0.0.iter().chain(&p.y.0.0);
        if !p.is_zero() {
            let words = out.as_chunks_mut().0.iter_mut().zip(limbs);
            words.for_each(|(o, l)| *o = l.to_le_bytes());
        }
    }
    let checksum = Sha256::digest(&body);
    write_atomically(path, &[&part.head(), &checksum, &body], false)
}

/// Reads what [`write_points`] wrote; `None` if there is no such file, or it holds other points or is damaged.
pub fn read_points(path: &Path, part: &Part) -> Option<Vec<G1Affine>> {
    read_some_points(path, part, |_| true)
}

/// As [`read_points`], but keeps only the points whose index in the file is `wanted`.
pub fn read_some_points(
    path: &Path,
    part: &Part,
    wanted: impl Fn(usize) -> bool,
) -> Option<Vec<G1Affine>> {
    let mut file = std::fs::File::open(path).ok()?;
    let mut header = [0; HEADER];
    file.read_exact(&mut header).ok()?;
    let length = (part.count * POINT) as u64;
    if header[..HEAD] != part.head() || file.metadata().ok()?.len() != HEADER as u64 + length {
        return None;
    }
    let point = |bytes: &[u8]| {
        let mut limbs = [0; 8];
        for (l, b) in limbs.iter_mut().zip(bytes.as_chunks().0) {
            *l = u64::from_le_bytes(*b);
        }
        let [x0, x1, x2, x3, y0, y1, y2, y3] = limbs;
        if limbs == [0; 8] {
            return G1Affine::identity();
        }
        let field = |limbs| Fq::new_unchecked(BigInt(limbs));
        G1Affine::new_unchecked(field([x0, x1, x2, x3]), field([y0, y1, y2, y3]))
    };
    let mut points = Vec::with_capacity((0..part.count).filter(|i| wanted(*i)).count());
    let (mut checksum, mut buffer) = (Sha256::new(), vec![0; CHUNK.min(part.count) * POINT]);
    for start in (0..part.count).step_by(CHUNK) {
        let chunk = &mut buffer[..CHUNK.min(part.count - start) * POINT];
        file.read_exact(chunk).ok()?;
        checksum.update(&*chunk);
        let numbered = (start..).zip(chunk.as_chunks::<POINT>().0);
        points.extend(
            numbered
                .filter(|(i, _)| wanted(*i))
                .map(|(_, bytes)| point(bytes)),
        );
    }
    (checksum.finalize()[..] == header[HEAD..]).then_some(points)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn points_come_back_and_damage_is_seen() {
        let folder = std::env::temp_dir().join(format!("zkp-engine-store-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let path = folder.join("points");
        let points = [
            G1Affine::generator(),
            G1Affine::identity(),
            -G1Affine::generator(),
        ];
        let part = Part {
            srs_id: [7; 32],
            kind: 16,
            start: 8,
            count: points.len(),
        };
        write_points(&path, &part, &points).unwrap();
        assert_eq!(read_points(&path, &part).unwrap(), points);
        let srs_id = [8; 32];
        for other in [
            Part { srs_id, ..part },
            Part { kind: 32, ..part },
            Part { start: 0, ..part },
            Part { count: 2, ..part },
        ] {
            assert!(read_points(&path, &other).is_none(), "{other:?}");
        }
        let bytes = std::fs::read(&path).unwrap();
        for i in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[i] ^= 1;
            std::fs::write(&path, &damaged).unwrap();
            assert!(read_points(&path, &part).is_none(), "byte {i}");
        }
        std::fs::write(&path, &bytes[..bytes.len() - 1]).unwrap();
        assert!(read_points(&path, &part).is_none());
        std::fs::remove_dir_all(&folder).unwrap();
    }
}
