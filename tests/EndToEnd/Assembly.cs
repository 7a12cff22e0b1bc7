// Each test runs several mostly idle processes, so parallelism is fixed regardless of the processor count.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
