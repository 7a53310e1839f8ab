//! Python bindings for the file of bases that an agreement carries.

use crate::progress::run_with_progress;
use crate::{Srs, pool};
use pyo3::prelude::*;
use pyo3::types::PyBytes;
use std::path::PathBuf;
use zkp_engine::ceremony::SetupBases;

type Progress<'py> = Option<Bound<'py, PyAny>>;

#[pyclass(frozen, module = "zkp_nb._core")]
pub struct Bases(SetupBases);

#[pymethods]
impl Bases {
    #[staticmethod]
    #[pyo3(signature = (lanes, depths, held_lanes, name, progress=None))]
    fn generate(
        py: Python<'_>,
        lanes: usize,
        depths: Vec<usize>,
        held_lanes: usize,
        name: &str,
        progress: Progress<'_>,
    ) -> PyResult<Self> {
        run_with_progress(py, &pool::ALL, progress, |task| {
            SetupBases::generate(lanes, &depths, held_lanes, name, task).map(Bases)
        })
    }

    #[staticmethod]
    #[pyo3(signature = (srs, held_lanes, progress=None))]
    fn of(py: Python<'_>, srs: &Srs, held_lanes: usize, progress: Progress<'_>) -> PyResult<Self> {
        run_with_progress(py, &pool::ALL, progress, |task| {
            SetupBases::of(&srs.srs, held_lanes, task).map(Bases)
        })
    }

    #[staticmethod]
    #[pyo3(signature = (path, progress=None))]
    fn read(py: Python<'_>, path: PathBuf, progress: Progress<'_>) -> PyResult<Self> {
        run_with_progress(py, &pool::ALL, progress, |task| {
            SetupBases::read(&path, task).map(Bases)
        })
    }

    #[staticmethod]
    #[pyo3(signature = (path, folder, progress=None))]
    fn install_file(
        py: Python<'_>,
        path: PathBuf,
        folder: PathBuf,
        progress: Progress<'_>,
    ) -> PyResult<Srs> {
        let srs = run_with_progress(py, &pool::ALL, progress, |task| {
            SetupBases::install_file(&path, &folder, task)
        })?;
        Ok(Srs { srs: srs.into() })
    }

    fn write(&self, py: Python<'_>, path: PathBuf) -> PyResult<()> {
        run_with_progress(py, &pool::ALL, None, |_| self.0.write(&path))
    }

    fn check(&self, py: Python<'_>) -> PyResult<()> {
        run_with_progress(py, &pool::ALL, None, |task| self.0.check(task))
    }

    #[pyo3(signature = (folder, progress=None))]
    fn install(&self, py: Python<'_>, folder: PathBuf, progress: Progress<'_>) -> PyResult<Srs> {
        let srs = run_with_progress(py, &pool::ALL, progress, |task| {
            self.0.install(&folder, task)
        })?;
        Ok(Srs { srs: srs.into() })
    }

    /// The lanes of the deepest grid, and the depths.
    #[getter]
    fn grids(&self) -> (usize, Vec<usize>) {
        (self.0.lanes(), self.0.key().shapes.depths().collect())
    }

    #[getter]
    fn verification_key<'py>(&self, py: Python<'py>) -> Bound<'py, PyBytes> {
        PyBytes::new(py, self.0.key().bytes())
    }
}
