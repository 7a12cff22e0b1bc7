using ClusterMonitor.Fuzz.Tests;
using ClusterMonitor.Fuzz.Tests.Readers;

// To fuzz, run "dotnet run --project tests/Fuzz.Tests -- [row|state|block|hocon|checks|snmp|promql] [--count C] [--seed N] [--corpus DIR]".
// To generate missing wire-format fixtures, pass "--wire DIR" instead.
return Array.IndexOf(args, "--wire") is >= 0 and var wireIndex
    ? JournalRowFuzzTarget.WriteMissingFixtures(args[wireIndex + 1])
    : FuzzRunner.Run(args, FuzzTargets.All);
