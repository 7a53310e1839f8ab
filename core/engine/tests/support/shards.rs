//! Proves a case with several shards, whose messages go through their encoding.

use super::{Case, INSTANCE, srs};
use zkp_engine::program::Extent;
use zkp_engine::{Cells, Column, Error, Reply, Request, Task, Witness, coordinate, shard};

/// The shard of each lane, repeated: runs of several lengths, and a shard that small programs leave out.
const OWNERS: [usize; 7] = [1, 0, 0, 1, 1, 1, 2];

fn rows_in(columns: &[Column], extents: &[Extent], lanes: &[usize]) -> Vec<Column> {
    fn take<T: Copy>(cells: &[T], extent: &Extent, lanes: &[usize]) -> Vec<T> {
        let rows = lanes.iter().flat_map(|j| extent.rows_of_lane(*j));
        rows.map(|row| cells[row]).collect()
    }
    let own = |(column, extent): (&Column, &Extent)| match &column.cells {
        Cells::I64(v) => Cells::I64(take(v, extent, lanes)),
        Cells::U64(v) => Cells::U64(take(v, extent, lanes)),
        Cells::U16(v) => Cells::U16(take(v, extent, lanes)),
        Cells::Bool(v) => Cells::Bool(take(v, extent, lanes)),
        Cells::Field(v) => Cells::Field(take(v, extent, lanes)),
        Cells::Coded { codes, values } => Cells::Coded {
            codes: take(codes, extent, lanes),
            values: values.clone(),
        },
    };
    let cells = columns.iter().zip(extents).map(own);
    cells.map(|cells| Column::new(cells).unwrap()).collect()
}

impl Case {
    pub fn prove_in_shards(&self) -> Result<Vec<u8>, Error> {
        let (program, task, labels) = (self.parsed(), Task::default(), self.labels());
        let labels: Vec<&[u8]> = labels.iter().map(Vec::as_slice).collect();
        let seeds: Vec<[u8; 32]> = (0..self.columns.len()).map(|i| [i as u8; 32]).collect();
        srs().grid_files(program.depth, program.lanes_in_use(), &task)?;
        let lanes_of = |owner: usize| -> Vec<usize> {
            let lanes = 0..program.lanes_in_use();
            lanes
                .filter(|j| OWNERS[j % OWNERS.len()] == owner)
                .collect()
        };
        let lanes: Vec<_> = (0..3).map(lanes_of).filter(|l| !l.is_empty()).collect();
        let cells = |lanes: &Vec<usize>| {
            [
                rows_in(&self.columns, &program.commitments, lanes),
                rows_in(&self.aux, &program.aux, lanes),
            ]
        };
        let cells: Vec<_> = lanes.iter().map(cells).collect();
        let borrowed: Vec<[Vec<&Column>; 2]> = cells
            .iter()
            .map(|both| both.each_ref().map(|c| c.iter().collect()))
            .collect();
        let mut shards = Vec::new();
        for (lanes, [columns, aux]) in lanes.iter().zip(&borrowed) {
            let seeds = if lanes[0] == 0 { &seeds[..] } else { &[] };
            let witness = Witness {
                columns,
                labels: &labels,
                seeds,
                aux,
            };
            shards.push(shard(
                &srs().restricted(lanes.clone())?,
                &program,
                witness,
                &task,
            )?);
        }
        let mut last = Vec::new();
        let proof = coordinate(srs(), &program, &INSTANCE, &task, |request| {
            last = request.to_bytes();
            let request = Request::from_bytes(&last)?;
            let replies = shards
                .iter_mut()
                .map(|shard| Reply::from_bytes(&shard.answer(&request)?.to_bytes()));
            replies.reduce(|a, b| a?.plus(b?)).unwrap()
        })?;
        let repeated = shards[0].answer(&Request::from_bytes(&last)?);
        assert!(matches!(repeated, Err(Error::Argument(_))));
        Ok(proof)
    }
}
