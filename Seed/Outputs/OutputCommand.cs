using System.CommandLine;
using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Outputs;

/// <summary><c>Seed output</c>: shows how outputs do, and tries one from this machine, with or without a running seed.</summary>
internal static class OutputCommand
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    public static void AddTo(ProgramCommand root)
    {
        var output = root.Verb("output", "Message buses and collectors that get samples, changes of state and alerts");
        output.Verb("list", "Shows whether each output works").OnRun(ListAsync);
        var test = output.Verb("test", "Connects to an output at once, from this machine");
        var name = new Argument<string>("OUTPUT") { Description = "Name of its block in monitor.seed.outputs" };
        test.Command.Add(name);
        test.OnRun(run => TestAsync(run, run.Arguments.GetValue(name)!));
    }

    private static async Task<int> ListAsync(ProgramRun run)
    {
        var book = OutputCheckpoints.In(run.Folder()).Read();
        foreach (var output in Read(run))
        {
            var state = book.Outputs.GetValueOrDefault(output.Name) is not { } known ? "no seed has used it yet"
                : (known.Trouble.Length > 0 ? $"fails since {TimestampFormat.Time(known.TroubleMs)} UTC: {known.Trouble}" : "works")
                    + (known.Dropped > 0 ? $"; {known.Dropped} samples dropped since the seed's start" : "");
            await run.PrintAsync($"{output.Name}  {output.Kind.Where}  {state}").ConfigureAwait(false);
        }

        return ExitCodes.Done;
    }

    private static async Task<int> TestAsync(ProgramRun run, string name)
    {
        var all = Read(run);
        var output = all.FirstOrDefault(o => o.Name == name)
            ?? throw new UserError($"there is no output {name}; there is {string.Join(", ", all.Select(o => o.Name))}");
        var time = run.Context.Time;
        var vault = new SecretRedactor(run.Context.Environment.GetValueOrDefault);
        var began = time.GetTimestamp();
        using var patience = new CancellationTokenSource(s_patience, time);
        try
        {
            await output.Kind.TryAsync(vault, patience.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // All exceptions: whatever goes wrong is the answer.
            var why = patience.IsCancellationRequested ? $"no answer within {s_patience.TotalSeconds:0} s" : OutputException.Reason(e);

            // No inner exception: it may contain a secret, and is printed at log level debug.
            throw new UserError($"{name}, {output.Kind.Where}: {vault.Scrub(why)}");
        }

        var took = time.GetElapsedTime(began).TotalSeconds;
        return await run.PrintAsync($"works: {output.Kind.Where}, in {took:0.0} s").ConfigureAwait(false);
    }

    private static ImmutableArray<Output> Read(ProgramRun run)
    {
        var all = Output.ReadAll(run.Settings, new ChannelDependencies(run.Context.Time, run.Context.Environment.GetValueOrDefault));
        return all.IsEmpty
            ? throw new UserError(
                "monitor.seed.outputs has none; docs/OUTPUTS.md shows how to write one. If the seed was started with --config FILE, give "
                    + "that here too")
            : all;
    }
}
