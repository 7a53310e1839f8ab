//! Thread pools. They are rebuilt after a fork, because the parent's threads do not exist in the child.

use std::sync::{Arc, Mutex, PoisonError};
use zkp_engine::{Error, Result};

/// A thread pool.
pub struct Pool {
    /// Number of threads, or 0 for one per core.
    threads: usize,
    held: Mutex<Option<(u32, Arc<rayon::ThreadPool>)>>,
}

/// The pool for long-running work.
pub static ALL: Pool = Pool::new(0);

thread_local! {
    /// A pool that consists of the calling thread, unless that thread already belongs to a pool.
    static HERE: Option<rayon::ThreadPool> = {
        let alone = rayon::ThreadPoolBuilder::new().num_threads(1);
        alone.use_current_thread().build().ok()
    };
}

/// Runs very short work on the calling thread, because a pool thread might wait for a core while proofs are running.
pub fn here<T: Send>(work: impl FnOnce() -> T + Send) -> Result<T> {
    guarded(|| {
        Ok(HERE.with(|pool| match pool {
            Some(pool) => install(pool, work),
            None => work(),
        }))
    })
}

/// Passes `work` as a trait object, so that rayon's scheduler is not compiled for each caller.
fn install<T: Send>(pool: &rayon::ThreadPool, work: impl FnOnce() -> T + Send) -> T {
    let mut result = None;
    let job: Box<dyn FnOnce() + Send> = Box::new(|| result = Some(work()));
    pool.install(job);
    result.expect("the pool has run the job")
}

/// A panic becomes an error, so that none crosses into Python.
fn guarded<T>(work: impl FnOnce() -> Result<T>) -> Result<T> {
    std::panic::catch_unwind(std::panic::AssertUnwindSafe(work)).unwrap_or_else(|_| {
        let what = "an internal check of the proof engine failed; please report this";
        Err(Error::Argument(what.into()))
    })
}

impl Pool {
    pub const fn new(threads: usize) -> Self {
        let held = Mutex::new(None);
        Pool { threads, held }
    }

    fn get(&self) -> Result<Arc<rayon::ThreadPool>> {
        let mut held = self.held.lock().unwrap_or_else(PoisonError::into_inner);
        let process = std::process::id();
        if let Some((of, made)) = held.as_ref()
            && *of == process
        {
            return Ok(made.clone());
        }
        let made = rayon::ThreadPoolBuilder::new().num_threads(self.threads);
        let made = made.build();
        let made = made.map_err(|e| Error::Setup(format!("no threads could be started: {e}")))?;
        let made = Arc::new(made);
        // Dropping the parent's pool would wait for threads that are not there.
        std::mem::forget(held.replace((process, made.clone())));
        Ok(made)
    }

    /// Runs `work` on the threads.
    pub fn run<T: Send>(&self, work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
        let pool = self.get()?;
        guarded(|| install(&pool, work))
    }
}
