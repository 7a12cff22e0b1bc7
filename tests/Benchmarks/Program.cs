using ClusterMonitor.Benchmarks;

// Usage: dotnet run -c Release --project tests/Benchmarks COMMAND
//
//   history REC.csv [nodes=50] [seconds=all]         storage size, cost and latency (bench/history.sh)
//   series REC.csv nodes seconds start prefix influx|remote-write  exports the samples for other databases (bench/rivals.py)
//   query-fleet REC.csv JOURNAL.DB END_MS BLOCK_S URL URL ID=NAME...  loads a seed and two peers (bench/rivals.py --queries)
//   past JOURNAL.DB DAYS                             generates history for a stopped seed (bench/memory-cap.py)
//   changes NEW.DB, change-scores                    latency and scores of "what changed" (bench/changes.py)
//   programs day|month                               storage and memory for program history (bench/programs.py)
//   promql-suite DIR                                 runs PromQL test scripts (bench/promql-suite.sh)
//   outbox [metrics=120] [hours=24]                  outbox retention during a seed outage
//   collectors [root]                                CPU time per collector
//   fleet DATA PORT NODES                            runs a seed with synthetic nodes (bench/dashboard.py)
var invariant = System.Globalization.CultureInfo.InvariantCulture;
switch (args)
{
    case ["past", var database, var days]:
        new HistoryGenerator(database).Run(int.Parse(days, invariant));
        return;
    case ["query-fleet", var samples, var database, var endMs, var blockLength, var first, var second, .. var nodes]:
        var generator = new QueryFleetGenerator(
            SeriesSource.Load(samples),
            [.. nodes.Select(node => (node.Split('=')[0], node.Split('=')[1]))],
            long.Parse(endMs, invariant),
            int.Parse(blockLength, invariant));
        generator.WriteDatabase(database);
        await generator.RemoteWriteAsync(new Uri(first), new Uri(second));
        return;
    case ["changes", var database]:
        await ChangesBenchmark.MeasureLatencyAsync(database);
        return;
    case ["programs", "day"]:
        await ProgramHistoryBenchmark.MeasureStorageAsync();
        return;
    case ["programs", "month"]:
        await ProgramHistoryBenchmark.MeasureMemoryAsync();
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

Console.Error.WriteLine("Unknown command. The commands are listed in tests/Benchmarks/Program.cs.");
Environment.ExitCode = 2;
