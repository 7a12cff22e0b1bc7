using System.Diagnostics;
using ClusterMonitor.Benchmarks;

// Usage: dotnet run -c Release --project tests/Benchmarks [FILTER]
// Runs the alert benchmarks and reports the best of several rounds. On a busy host, CPU time per operation is more reliable than rate.
//
// Other commands:
//   history REC.csv [nodes=50] [seconds=all]         storage size, cost and latency (bench/history.sh)
//   series REC.csv nodes seconds start prefix influx|remote-write  exports the samples for other databases (bench/rivals.py)
//   query-fleet REC.csv JOURNAL.DB END_MS URL URL ID=NAME...  loads a seed and two other databases (bench/rivals.py --queries)
//   past JOURNAL.DB [days=30] [last-hour [journal]]  generates history for a stopped seed (bench/past.py, fleet-at.py, boards.py)
//   ask JOURNAL.DB                                   cost of a last-hour query on generated history
//   changes NEW.DB, change-scores                    latency and scores of "what changed" (bench/changes.py)
//   promql-suite DIR                                 runs PromQL test scripts (bench/promql-suite.sh)
//   outbox [metrics=120] [hours=24]                  outbox retention during a seed outage
//   collectors [root]                                CPU time per collector
//   fleet DATA PORT NODES                            runs a seed with synthetic nodes (bench/dashboard.py)
const int Rounds = 5;
var invariant = System.Globalization.CultureInfo.InvariantCulture;
switch (args)
{
    case ["past", var database, ..]:
        var lastHourOnly = args.Contains("last-hour");
        new HistoryGenerator(database)
            .Run(args.Length > 2 ? int.Parse(args[2], invariant) : 30, lastHourOnly, !lastHourOnly || args.Contains("journal"));
        return;
    case ["query-fleet", var samples, var database, var endMs, var first, var second, .. var nodes]:
        var generator = new QueryFleetGenerator(
            SeriesSource.Load(samples), [.. nodes.Select(node => (node.Split('=')[0], node.Split('=')[1]))], long.Parse(endMs, invariant));
        generator.WriteDatabase(database);
        await generator.RemoteWriteAsync(new Uri(first), new Uri(second));
        return;
    case ["ask", var database]:
        await new HistoryQueryBenchmark(database).Run();
        return;
    case ["changes", var database]:
        await ChangesBenchmark.MeasureLatencyAsync(database);
        return;
    case ["promql-suite", var folder]:
        Environment.ExitCode = await PromQLScript.RunFolderAsync(folder, Console.Out);
        return;
    case ["change-scores"]:
        ChangesBenchmark.Score();
        return;
    case ["fleet", var data, var port, var size]:
        await SyntheticFleet.Run(data, port, int.Parse(size, invariant));
        return;
    case ["collectors", ..]:
        new CollectorBenchmark(args.Length > 1 ? args[1] : "").Run();
        return;
    case ["outbox", ..]:
        new OutboxBenchmark(args.Length > 1 ? int.Parse(args[1], invariant) : 120)
            .Run(args.Length > 2 ? int.Parse(args[2], invariant) : 24);
        return;
    case ["series", var recorded, var count, var length, var start, var prefix, var format]:
        var exporter = new SeriesExporter(
            SeriesSource.Load(recorded),
            int.Parse(count, invariant),
            int.Parse(length, invariant),
            long.Parse(start, invariant),
            prefix);
        Action<Stream> write = format == "influx" ? exporter.WriteInflux : exporter.WriteRemoteWrite;
        write(Console.OpenStandardOutput());
        return;
}

if (args is ["history", var recording, ..])
{
    var series = SeriesSource.Load(recording);
    var folder = Directory.CreateTempSubdirectory("history-bench-");
    try
    {
        var nodes = args.Length > 2 ? int.Parse(args[2], invariant) : 50;
        var seconds = args.Length > 3 ? int.Parse(args[3], invariant) : series.Times.Length;
        await new HistoryBenchmark(series, folder.FullName, nodes, seconds).Run();
    }
    finally
    {
        folder.Delete(recursive: true);
    }

    return;
}

var nameFilter = args.FirstOrDefault() ?? "";
foreach (var (name, operations, run) in AlertBenchmarks.All.Where(b => b.Name.Contains(nameFilter, StringComparison.OrdinalIgnoreCase)))
{
    var (bestRate, bestCost) = (0.0, double.MaxValue);
    for (var round = 0; round < Rounds; round++)
    {
        GC.Collect();
        var cpu = Process.GetCurrentProcess().TotalProcessorTime;
        var start = Stopwatch.GetTimestamp();
        await run(operations);
        var elapsed = Stopwatch.GetElapsedTime(start);
        cpu = Process.GetCurrentProcess().TotalProcessorTime - cpu;
        bestRate = Math.Max(bestRate, operations / elapsed.TotalSeconds);
        bestCost = Math.Min(bestCost, cpu.TotalNanoseconds / operations);
    }

    Console.WriteLine(FormattableString.Invariant($"{name,-40} {bestRate / 1e6,8:F2} M/s {bestCost,8:F0} ns CPU/op"));
}
