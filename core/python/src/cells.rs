//! Converts NumPy arrays to cells.

use crate::{CoreError, pool, to_python};
use numpy::{Element, PyReadonlyArray1, PyReadonlyArray2};
use pyo3::prelude::*;
use std::borrow::Cow;
use zkp_cells::WIDE;
use zkp_engine::Cells;

const ACCEPTED: &str = "cells are a numpy array: int64, uint64, uint16 or bool of one dimension, or uint8 of shape (n, 32)";

/// Copies an array's cells. Rows of 32 bytes are canonical field elements, little-endian.
pub fn from_numpy(array: &Bound<'_, PyAny>) -> PyResult<Cells> {
    if let Ok(a) = array.extract::<PyReadonlyArray1<'_, i64>>() {
        let cells = contiguous(&a);
        return Ok(array.py().detach(|| Cells::of_i64(&cells)));
    }
    if let Ok(a) = array.extract::<PyReadonlyArray1<'_, u64>>() {
        let cells = contiguous(&a);
        return Ok(array.py().detach(|| Cells::of_u64(&cells)));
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
    array
        .py()
        .detach(|| pool::ALL.run(|| Cells::of_elements(rows)))
        .map_err(to_python)
}

fn contiguous<'a, T: Element + Clone>(array: &'a PyReadonlyArray1<'_, T>) -> Cow<'a, [T]> {
    let copy = |_| Cow::Owned(array.as_array().to_vec());
    array.as_slice().map_or_else(copy, Cow::Borrowed)
}
