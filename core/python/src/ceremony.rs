//! Python bindings for trusted setup ceremonies.

use crate::progress::run_with_progress;
use crate::{Srs, pool, to_python};
use pyo3::prelude::*;
use pyo3::types::PyBytes;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};
use zkp_engine::ceremony::{Powers, Start, members, read_ptau};
use zkp_engine::{self as engine, Error, VerificationKey};

/// A ceremony's powers of tau, or `None` after an interrupted contribution.
#[pyclass(frozen, module = "zkp_nb._core")]
struct Ceremony(Mutex<Option<Powers>>);

type Named<'py> = Vec<(String, Bound<'py, PyBytes>)>;

impl Ceremony {
    fn new(powers: engine::Result<Powers>) -> PyResult<Self> {
        Ok(Ceremony(Mutex::new(Some(powers.map_err(to_python)?))))
    }

    fn held(&self) -> MutexGuard<'_, Option<Powers>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs a function on the powers with the GIL released.
    fn with<T: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&Powers) -> engine::Result<T> + Send,
    ) -> PyResult<T> {
        py.detach(|| work(self.held().as_ref().ok_or_else(stopped)?))
            .map_err(to_python)
    }
}

fn stopped() -> Error {
    Error::Argument("the contribution was stopped halfway; read the file again".into())
}

#[pymethods]
impl Ceremony {
    #[staticmethod]
    fn begin(py: Python<'_>, lanes: usize, depths: Vec<usize>) -> PyResult<Self> {
        Self::new(py.detach(|| Powers::begin(lanes, &depths)))
    }

    #[staticmethod]
    fn read(py: Python<'_>, path: PathBuf) -> PyResult<Self> {
        Self::new(py.detach(|| Powers::read(&path)))
    }

    #[staticmethod]
    fn read_ptau(
        py: Python<'_>,
        path: PathBuf,
        lanes: usize,
        depths: Vec<usize>,
    ) -> PyResult<Self> {
        Self::new(py.detach(|| read_ptau(&path, lanes, &depths)))
    }

    fn write(&self, py: Python<'_>, path: PathBuf) -> PyResult<()> {
        self.with(py, |powers| powers.write(&path))
    }

    fn check(&self, py: Python<'_>) -> PyResult<()> {
        self.with(py, Powers::check)
    }

    #[getter]
    fn contributions<'py>(&self, py: Python<'py>) -> PyResult<Named<'py>> {
        let named = self.with(py, |powers| Ok(powers.contributions()))?;
        Ok(to_bytes(py, named))
    }

    #[getter]
    fn grids(&self, py: Python<'_>) -> PyResult<(usize, Vec<usize>)> {
        self.with(py, |powers| Ok(powers.grids()))
    }

    #[pyo3(signature = (name, progress=None))]
    fn contribute<'py>(
        &self,
        py: Python<'py>,
        name: &str,
        progress: Option<Bound<'py, PyAny>>,
    ) -> PyResult<Bound<'py, PyBytes>> {
        let id = run_with_progress(py, &pool::ALL, progress, |task| {
            let mut held = self.held();
            let mut powers = held.take().ok_or_else(stopped)?;
            let id = powers.contribute(name, task)?;
            *held = Some(powers);
            Ok(id)
        })?;
        Ok(PyBytes::new(py, &id))
    }

    #[pyo3(signature = (folder, progress=None))]
    fn install(
        &self,
        py: Python<'_>,
        folder: PathBuf,
        progress: Option<Bound<'_, PyAny>>,
    ) -> PyResult<Srs> {
        let srs = run_with_progress(py, &pool::ALL, progress, |task| {
            (self.held().as_ref().ok_or_else(stopped)?).install(&folder, task)
        })?;
        Ok(Srs { srs: srs.into() })
    }
}

fn to_bytes(py: Python<'_>, named: Vec<(String, [u8; 32])>) -> Named<'_> {
    let pair = |(name, id): (String, [u8; 32])| (name, PyBytes::new(py, &id));
    named.into_iter().map(pair).collect()
}

/// The starting point of a setup's ceremony, and its contributors.
#[pyfunction]
fn ceremony_members<'py>(
    py: Python<'py>,
    verification_key: &[u8],
) -> PyResult<Option<(&'static str, Named<'py>)>> {
    let found = py.detach(|| members(&*VerificationKey::cached(verification_key)?));
    let found = found.map_err(to_python)?;
    Ok(found.map(|members| {
        let start = match members.start {
            Start::Nothing => "nothing",
            Start::Perpetual => "perpetual",
            Start::Elsewhere => "elsewhere",
        };
        (start, to_bytes(py, members.contributions))
    }))
}

pub fn register(m: &Bound<'_, PyModule>) -> PyResult<()> {
    m.add_class::<Ceremony>()?;
    m.add_function(wrap_pyfunction!(ceremony_members, m)?)
}
