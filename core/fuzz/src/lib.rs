//! What the fuzz targets share. Their seeds are in `tests/soundness/fuzz/inputs/`.

use std::path::PathBuf;

/// A file with these bytes, for the parsers that take a path. Each call overwrites the last file.
pub fn file_of(bytes: &[u8]) -> PathBuf {
    let path = std::env::temp_dir().join(format!("zkp-fuzz-{}", std::process::id()));
    std::fs::write(&path, bytes).expect("the temporary folder is writable");
    path
}

/// Splits an input into `N` fields. Each but the last begins with its length in two bytes, big-endian.
pub fn fields<const N: usize>(mut bytes: &[u8]) -> Option<[&[u8]; N]> {
    let mut fields = [&bytes[..0]; N];
    for field in &mut fields[..N - 1] {
        let (length, rest) = bytes.split_first_chunk::<2>()?;
        (*field, bytes) = rest.split_at_checked(u16::from_be_bytes(*length).into())?;
    }
    fields[N - 1] = bytes;
    Some(fields)
}
