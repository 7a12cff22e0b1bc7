namespace ClusterMonitor.Simulation.Delivery;

internal static class DeliveryCommand
{
    public static string GetReplayCommand(int randomSeed) =>
        $"dotnet run --project tests/Simulation -- --delivery --seed {randomSeed} --trace";

    /// <returns>The exit code.</returns>
    public static int Run(int firstSeed, int count, bool printsTrace)
    {
        var failed = 0;
        for (var randomSeed = firstSeed; randomSeed < firstSeed + count; randomSeed++)
        {
            var run = new DeliveryRun(randomSeed);
            var violations = run.Execute();
            if (printsTrace)
            {
                PrintTrace(run);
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

    private static void PrintTrace(DeliveryRun run)
    {
        var arrivals = run.Recipients.SelectMany(recipient => recipient.Log.Select(arrival => new LogTraceEntry(
            arrival.At,
            $"{recipient}",
            $"got {arrival.Notification.Key} {arrival.Notification.Kind} "
                + string.Join(',', arrival.Notification.Alerts.Select(alert => $"{alert.Id}:{alert.Node}"))
                + (arrival.IsAnswered ? "" : " (unanswered)"))));
        foreach (var entry in run.Trace.Entries.Concat(arrivals).OrderBy(entry => entry.At))
        {
            Console.WriteLine(entry);
        }
    }
}
