//! Converts NumPy arrays to cells.

use crate::{pool, to_python, CoreError};
use numpy::{PyReadonlyArray1, PyReadonlyArray2};
use pyo3::prelude::*;
use rayon::prelude::*;
use zkp_cells::WIDE;
use zkp_engine::encoding::scalar_from_le_bytes;
use zkp_engine::Cells;
use zkp_kernels::Fr;

const ACCEPTED: &str =
    "cells are a numpy array: int64, uint64, uint16 or bool of one dimension, or uint8 of shape (n, 32)";

/// Copies an array's cells. Rows of 32 bytes are canonical field elements, little-endian.
pub fn from_numpy(array: &Bound<'_, PyAny>) -> PyResult<Cells> {
    if let Ok(a) = array.extract::<PyReadonlyArray1<'_, i64>>() {
        return Ok(Cells::I64(a.as_array().to_vec()));
    }
    if let Ok(a) = array.extract::<PyReadonlyArray1<'_, u64>>() {
        return Ok(Cells::U64(a.as_array().to_vec()));
    }
    if let Ok(a) = array.extract::<PyReadonlyArray1<'_, u16>>() {
        return Ok(Cells::U16(a.as_array().to_vec()));
    }
    if let Ok(a) = array.extract::<PyReadonlyArray1<'_, bool>>() {
        return Ok(Cells::Bool(
            a.as_array().iter().map(|x| u8::from(*x)).collect(),
        ));
    }
    let Ok(a) = array.extract::<PyReadonlyArray2<'_, u8>>() else {
        return Err(CoreError::new_err(ACCEPTED));
    };
    let rows = a.as_array();
    if rows.ncols() != WIDE {
        return Err(CoreError::new_err(ACCEPTED));
    }
    let contiguous = rows.as_standard_layout();
    let (rows, _) = contiguous
        .as_slice()
        .unwrap_or_default()
        .as_chunks::<WIDE>();
    let mut cells = vec![Fr::default(); rows.len()];
    let numbered = cells.par_iter_mut().zip(rows).enumerate();
    let read = numbered.with_min_len(1 << 12).map(|(m, (cell, bytes))| {
        *cell = scalar_from_le_bytes(bytes).ok_or(m)?;
        Ok(())
    });
    let read: Result<(), usize> = pool::ALL.run(|| Ok(read.collect())).map_err(to_python)?;
    read.map_err(|m| CoreError::new_err(format!("row {m} is not a canonical field element")))?;
    Ok(Cells::Field(cells))
}
