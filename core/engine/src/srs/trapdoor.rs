//! The trapdoor of a development setup. Anyone who has it can forge proofs.

use super::unusable;
use crate::domain::{LANES, MAX_DEPTH, fold_at};
use crate::error::{Error, Result};
use crate::key::{Shapes, VerificationKey};
use crate::store::write_atomically;
use crate::transcript::Transcript;
use ark_bn254::{G2Affine, G2Projective};
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, Field};
use sha2::{Digest, Sha256};
use std::path::Path;
use zeroize::Zeroize;
use zkp_kernels::Fr;

const MAGIC: &[u8; 16] = b"zkp-grid-dev/1\0\0";

pub fn load_or_draw(path: &Path) -> Result<Fr> {
    match std::fs::read(path) {
        Ok(mut bytes) => {
            let tau = parse(&bytes);
            bytes.zeroize();
            tau.ok_or_else(|| {
                unusable(path, "it is damaged. Move the folder away and a new development set-up is made; \
                    proofs under the old one stay verifiable, its commitments cannot be proven about any more")
            })
        }
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => {
            let tau = draw()?;
            let mut secret = crate::encoding::scalar_to_bytes(&tau);
            let checksum = Sha256::digest(secret);
            write_atomically(path, &[MAGIC, &secret, &checksum], true)
                .map_err(|e| unusable(path, e))?;
            secret.zeroize();
            Ok(tau)
        }
        Err(e) => Err(unusable(path, e)),
    }
}

fn parse(bytes: &[u8]) -> Option<Fr> {
    let (head, checksum) = bytes.split_at_checked(48)?;
    let secret = head.strip_prefix(MAGIC)?;
    if Sha256::digest(secret)[..] != *checksum {
        return None;
    }
    crate::encoding::scalar_from_bytes(secret.try_into().ok()?).filter(is_usable)
}

/// No grid has `tau^B` on its depth axis and no power of `tau` coincides with another.
fn is_usable(tau: &Fr) -> bool {
    *tau != Fr::ZERO
        && tau.pow([(MAX_DEPTH * LANES) as u64]) != Fr::ONE
        && tau.pow([LANES as u64]) != *tau
}

pub fn draw() -> Result<Fr> {
    loop {
        let tau = random_stream(b"zkp-grid/1/dev-srs")?.scalar();
        if is_usable(&tau) {
            return Ok(tau);
        }
    }
}

/// Scalars from fresh bytes of the operating system.
pub fn random_stream(purpose: &[u8]) -> Result<crate::transcript::ScalarStream> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed)
        .map_err(|e| Error::Setup(format!("the operating system gives no random bytes: {e}")))?;
    let mut state = Transcript::default();
    state.absorb("purpose", purpose);
    state.absorb("seed", &seed);
    seed.zeroize();
    Ok(state.into_scalars())
}

pub fn key_of(tau: Fr, shapes: Shapes) -> Vec<u8> {
    let mut scalars = vec![tau, tau.pow([LANES as u64])];
    scalars.extend(shapes.all().map(|shape| fold_at(shape, LANES, tau)));
    let points: Vec<G2Projective> = scalars.iter().map(|s| G2Affine::generator() * s).collect();
    scalars.zeroize();
    VerificationKey::encode(shapes, &G2Projective::normalize_batch(&points))
}
