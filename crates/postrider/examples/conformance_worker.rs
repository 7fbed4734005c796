//! The library's worker for the table of scenarios in `clients/conformance`.

fn main() {}
