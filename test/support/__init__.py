"""The helpers of the tests and the benchmarks. test/README.md says how a program finds this package."""
