//! Programs with their data, proven and verified under a development setup of the tests' own.

mod shards;
mod srs;

use serde_json::Value;
pub use srs::srs;
use zkp_engine::transcript::Instance;
use zkp_engine::{Column, Error, Program, Task, Witness, commit, prove, verify};

/// A program under construction and the data it is about.
pub struct Case {
    pub program: Value,
    pub columns: Vec<Column>,
    pub aux: Vec<Column>,
}

pub const INSTANCE: Instance = Instance {
    context: b"ledger",
    statement: b"{\"kind\":\"test\"}",
    part: 3,
};

impl Case {
    pub fn labels(&self) -> Vec<Vec<u8>> {
        (0..self.columns.len() as u32)
            .map(|i| [&i.to_be_bytes()[..], b"value"].concat())
            .collect()
    }

    pub fn commitments(&self) -> Vec<[u8; 32]> {
        let labels = self.labels();
        let extents = self.program["commitments"].as_array().unwrap();
        let mut out = Vec::new();
        for (i, e) in extents.iter().enumerate() {
            let depth = e["depth"].as_u64().unwrap() as usize;
            let c = commit(
                srs(),
                depth,
                &[&self.columns[i]],
                &[&labels[i]],
                &[i as u8; 32],
                &Task::default(),
            );
            out.push(c.unwrap()[0]);
        }
        out
    }

    pub fn parsed(&self) -> Program {
        Program::parse(&serde_json::to_vec(&self.program).unwrap()).unwrap()
    }

    pub fn prove(&self) -> Result<Vec<u8>, Error> {
        let labels = self.labels();
        let seeds: Vec<[u8; 32]> = (0..self.columns.len()).map(|i| [i as u8; 32]).collect();
        let witness = Witness {
            columns: &self.columns.iter().collect::<Vec<_>>(),
            labels: &labels.iter().map(Vec::as_slice).collect::<Vec<_>>(),
            seeds: &seeds,
            aux: &self.aux.iter().collect::<Vec<_>>(),
        };
        let task = Task::default();
        let proof = prove(srs(), &self.parsed(), &INSTANCE, &witness, &task)?;
        let (done, total) = task.progress();
        assert!(done == total && total > 0, "{done} of {total}");
        Ok(proof)
    }

    pub fn verify(&self, proof: &[u8]) -> Result<(), Error> {
        verify(
            srs().key(),
            &self.parsed(),
            &INSTANCE,
            &self.commitments(),
            proof,
        )
    }

    pub fn holds(&self) {
        let proof = self
            .prove()
            .unwrap_or_else(|e| panic!("{e}: {}", self.program));
        if let Err(e) = self.verify(&proof) {
            panic!("{e}: {}", self.program);
        }
        if let Err(e) = self.prove_in_shards().and_then(|proof| self.verify(&proof)) {
            panic!("in shards, {e}: {}", self.program);
        }
    }

    pub fn is_false(&self) {
        for proof in [self.prove(), self.prove_in_shards()] {
            assert!(
                matches!(proof, Err(Error::StatementFalse(_))),
                "{}",
                self.program
            );
        }
    }
}
