namespace ClusterMonitor.Simulation.Combinations;

/// <summary>Implements the <c>--combinations</c> option.</summary>
internal static class CombinationCommand
{
    /// <returns>The exit code.</returns>
    public static int Run(int firstSeed, int count, bool printsTrace)
    {
        var failed = 0;
        foreach (var combination in Enumerable.Range(firstSeed, count).Select(Combination.Generate))
        {
            var run = new CombinationRun(combination);
            var violations = run.Execute();
            if (printsTrace)
            {
                Console.WriteLine(string.Join('\n', run.Fleet.Trace.Entries.Where(entry => entry is not SampleObserved)));
            }

            if (violations.Count > 0)
            {
                failed++;
                Console.WriteLine($"seed {combination.RandomSeed}: {combination}\n  {string.Join("\n  ", violations)}");
            }
        }

        Console.WriteLine($"{count - failed} passed, {failed} failed");
        return failed == 0 ? 0 : 1;
    }
}
