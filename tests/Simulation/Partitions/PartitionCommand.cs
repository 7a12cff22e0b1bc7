namespace ClusterMonitor.Simulation.Partitions;

internal static class PartitionCommand
{
    public static string GetReplayCommand(int randomSeed) =>
        $"dotnet run --project tests/Simulation -- --partitions --seed {randomSeed} --trace";

    /// <returns>The exit code.</returns>
    public static int Run(int firstSeed, int count, bool printsTrace)
    {
        var failed = 0;
        for (var randomSeed = firstSeed; randomSeed < firstSeed + count; randomSeed++)
        {
            var run = new PartitionRun(randomSeed);
            var violations = run.Execute();
            if (printsTrace)
            {
                PrintTrace(run.World);
            }

            if (violations.Count > 0)
            {
                failed++;
                Console.WriteLine($"{string.Join('\n', violations.Take(10))}\nreplay: {GetReplayCommand(randomSeed)}");
            }
        }

        Console.WriteLine($"{count - failed} passed, {failed} failed");
        return failed == 0 ? 0 : 1;
    }

    private static void PrintTrace(PartitionWorld world)
    {
        var states = world.Sites.SelectMany(
            site => site.Fleet.Trace.Entries.OfType<StateObserved>(),
            (site, state) => new LogTraceEntry(state.At, site.Name, $"{state.Node} {state.Text}"));
        foreach (var entry in world.Trace.Entries.Concat(states).OrderBy(entry => entry.At))
        {
            Console.WriteLine(entry);
        }
    }
}
