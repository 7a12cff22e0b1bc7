// These tests spend more than half of their time waiting, so parallelism is fixed instead of following the core count.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
