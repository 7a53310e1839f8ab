//! Reads the `.ptau` files of snarkjs.

use super::powers::{Powers, are_in_group, shapes};
use crate::encoding::solves_curve;
use crate::error::{Error, Result};
use crate::key::Shapes;
use crate::srs::unusable;
use ark_bn254::{Fq2, G2Affine};
use ark_ff::{BigInt, PrimeField};
use rayon::prelude::*;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::path::Path;
use zkp_kernels::{Fq, G1Affine};

/// Sections that are read.
const HEADER: u32 = 1;
const TAU_G1: u32 = 2;
const TAU_G2: u32 = 3;

/// Reads the powers for these grids from a BN254 `.ptau` file, and checks curve and subgroup membership.
/// [`Powers::check`] does the other checks.
///
/// # Errors
/// [`Error::Setup`] if the file cannot be read, is of another curve, or has too few powers.
pub fn read(path: &Path, lanes: usize, depths: &[usize]) -> Result<Powers> {
    let shapes = shapes(lanes, depths)?;
    let failed = |e: io::Error| unusable(path, e);
    let mut file = BufReader::new(File::open(path).map_err(failed)?);
    let powers = read_sections(&mut file, shapes).map_err(failed)?;
    powers.ok_or_else(|| {
        Error::Setup(format!(
            "the file {} has no powers of tau of BN254, or fewer than {} of them",
            path.display(),
            shapes.deepest() * shapes.lanes
        ))
    })
}

fn read_sections(file: &mut BufReader<File>, shapes: Shapes) -> io::Result<Option<Powers>> {
    let count = shapes.deepest() * shapes.lanes;
    if &read_array::<4>(file)? != b"ptau" || read_u32(file)? != 1 {
        return Ok(None);
    }
    let (mut fits, mut g1, mut g2) = (false, Vec::new(), Vec::new());
    for _ in 0..read_u32(file)? {
        let (kind, length) = (read_u32(file)?, u64::from_le_bytes(read_array(file)?));
        let start = file.stream_position()?;
        match kind {
            HEADER => {
                fits = read_u32(file)? == 32 && read_words(file)? == Fq::MODULUS.0;
            }
            TAU_G1 if length >= 64 * count as u64 => {
                g1 = (0..count)
                    .map(|_| read_g1(file))
                    .collect::<io::Result<_>>()?;
            }
            TAU_G2 if length >= 128 * count as u64 => {
                g2 = (0..count)
                    .map(|_| read_g2(file))
                    .collect::<io::Result<_>>()?;
            }
            _ => {}
        }
        let end = start
            .checked_add(length)
            .ok_or(io::ErrorKind::InvalidData)?;
        file.seek(SeekFrom::Start(end))?;
    }
    let [_, tau, ..] = g2[..] else {
        return Ok(None);
    };
    let g2: Vec<G2Affine> = g2.into_iter().step_by(4).collect();
    let valid = g1.par_iter().all(solves_curve)
        && g2.par_iter().chain([&tau]).all(solves_curve)
        && are_in_group(&[&g2[..], &[tau]].concat());
    let whole = g1.len() == count;
    let powers = || Powers::from_elsewhere(shapes, g1, tau, g2);
    Ok((fits && valid && whole).then(powers))
}

fn read_array<const N: usize>(file: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    file.read_exact(&mut bytes)?;
    Ok(bytes)
}

fn read_u32(file: &mut impl Read) -> io::Result<u32> {
    read_array(file).map(u32::from_le_bytes)
}

fn read_words(file: &mut impl Read) -> io::Result<[u64; 4]> {
    let bytes = read_array::<32>(file)?;
    let word = |i: usize| u64::from_le_bytes(std::array::from_fn(|k| bytes[8 * i + k]));
    Ok(std::array::from_fn(word))
}

/// Reads an element in Montgomery form, which matches that of arkworks.
fn read_element(file: &mut impl Read) -> io::Result<Fq> {
    let words = BigInt(read_words(file)?);
    if words >= Fq::MODULUS {
        return Err(io::ErrorKind::InvalidData.into());
    }
    Ok(Fq::new_unchecked(words))
}

fn read_g1(file: &mut impl Read) -> io::Result<G1Affine> {
    Ok(G1Affine::new_unchecked(
        read_element(file)?,
        read_element(file)?,
    ))
}

fn read_g2(file: &mut impl Read) -> io::Result<G2Affine> {
    let mut pair = || Ok::<_, io::Error>(Fq2::new(read_element(file)?, read_element(file)?));
    Ok(G2Affine::new_unchecked(pair()?, pair()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Task;
    use crate::ceremony::{Participants, Start, members};

    /// Made with snarkjs 0.7.6: `powersoftau new bn128 8`, `contribute`, `beacon`.
    const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/snarkjs-8.ptau");

    #[test]
    fn files_of_snarkjs_become_set_ups() {
        let (path, task) = (Path::new(FILE), Task::default());
        assert!(matches!(read(path, 32, &[16]), Err(Error::Setup(_))));
        let mut powers = read(path, 16, &[16]).unwrap();
        powers.check().unwrap();
        let folder = std::env::temp_dir().join(format!("zkp-engine-ptau-{}", std::process::id()));
        let of = |powers: &Powers| members(powers.install(&folder, &task).unwrap().key()).unwrap();
        let none = Participants {
            start: Start::Elsewhere,
            contributions: Vec::new(),
        };
        assert_eq!(of(&powers), Some(none));
        let id = powers.contribute("Ada", &task).unwrap();
        powers.check().unwrap();
        assert_eq!(of(&powers).unwrap().contributions, [("Ada".into(), id)]);
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn damage_is_found() {
        let bytes = std::fs::read(FILE).unwrap();
        let path = std::env::temp_dir().join(format!("zkp-engine-damaged-{}", std::process::id()));
        let refused = |bytes: &[u8]| {
            std::fs::write(&path, bytes).unwrap();
            read(&path, 16, &[16]).is_err()
        };
        assert!(!refused(&bytes));
        for i in [0, 4, 9, 12, 16, 24, 30, 70, 80, 100, 5000] {
            let mut damaged = bytes.clone();
            damaged[i] ^= 1;
            assert!(refused(&damaged), "byte {i}");
        }
        // Zeros are the identity: as a power in G1, as tau in G2, and as a power in G2.
        let (g1, g2) = (80, 80 + 511 * 64 + 12);
        for (start, length) in [(g1 + 64, 64), (g2 + 128, 128), (g2 + 4 * 128, 128)] {
            let mut damaged = bytes.clone();
            damaged[start..start + length].fill(0);
            assert!(refused(&damaged), "zeros from byte {start}");
        }
        for length in [0, 3, 11, 50, 1000, 50_000] {
            assert!(refused(&bytes[..length]), "{length} bytes");
        }
        std::fs::remove_file(&path).unwrap();
    }
}
