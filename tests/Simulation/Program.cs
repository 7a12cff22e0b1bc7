using System.Diagnostics;
using System.Globalization;
using ClusterMonitor.Simulation;
using ClusterMonitor.Simulation.Combinations;
using ClusterMonitor.Simulation.Delivery;
using ClusterMonitor.Simulation.Partitions;

// Usage: dotnet run --project tests/Simulation -- --seed N [--count C] [--agents M] [--faults K] [--sabotage KIND] [--trace] [--messages
// AGENT] [--combinations | --delivery | --partitions]
var firstSeed = GetIntOption("--seed", 1);
var count = GetIntOption("--count", 1);
if (args.Contains("--combinations"))
{
    return CombinationCommand.Run(firstSeed, count, args.Contains("--trace"));
}

if (args.Contains("--delivery"))
{
    return DeliveryCommand.Run(firstSeed, count, args.Contains("--trace"));
}

if (args.Contains("--partitions"))
{
    return PartitionCommand.Run(firstSeed, count, args.Contains("--trace"));
}

var sabotage = Enum.Parse<Sabotage>(GetOption("--sabotage") ?? nameof(Sabotage.None));
var failed = 0;
for (var randomSeed = firstSeed; randomSeed < firstSeed + count; randomSeed++)
{
    var options = new SimulationOptions(randomSeed, GetIntOption("--agents", 3), GetIntOption("--faults", 12), sabotage);
    var run = new SimulationRun(options);
    if (GetOption("--messages") is { } agent)
    {
        run.Fleet.MessageObserver = (host, message) => (host == agent ? Console.Out : TextWriter.Null).WriteLine(message);
    }

    var startTimestamp = Stopwatch.GetTimestamp();
    var violations = run.Execute();
    if (args.Contains("--trace") || (violations.Count > 0 && count == 1))
    {
        foreach (var entry in run.Fleet.Trace.Entries)
        {
            Console.WriteLine(entry);
        }
    }

    foreach (var violation in violations.Take(100))
    {
        Console.WriteLine(violation);
    }

    if (violations.Count > 0 || count == 1)
    {
        var time = run.Fleet.Time;
        Console.WriteLine(
            $"seed {randomSeed}: {(violations.Count == 0 ? "passed" : "FAILED")}; {time.Elapsed.TotalSeconds:0} s simulated, "
                + $"{time.EventCount} "
                + $"events in {Stopwatch.GetElapsedTime(startTimestamp).TotalMilliseconds:0} ms, "
                + $"fingerprint {run.Fleet.Trace.ComputeFingerprint():x8}");
    }

    if (violations.Count > 0)
    {
        failed++;
        Console.WriteLine($"replay: {options.ReplayCommand}");
    }
}

Console.WriteLine($"{count - failed} passed, {failed} failed");
return failed == 0 ? 0 : 1;

int GetIntOption(string name, int defaultValue) =>
    GetOption(name) is { } value ? int.Parse(value, CultureInfo.InvariantCulture) : defaultValue;

string? GetOption(string name) => Array.IndexOf(args, name) is >= 0 and var index && index + 1 < args.Length ? args[index + 1] : null;
