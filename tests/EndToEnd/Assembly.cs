// Each test runs several mostly idle processes, so parallelism is fixed regardless of the processor count.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]

// The tests control the programs with signals, shells and pseudoterminals.
[assembly: LinuxOnly]
