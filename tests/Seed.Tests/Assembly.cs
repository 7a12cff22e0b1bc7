// These tests wait more than half of their time: a few at a time, whatever the number of cores.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
