using System.CommandLine;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Outbound;
using ClusterMonitor.Seed.Outputs;

namespace ClusterMonitor.Seed.Cli;

/// <summary>Implements <c>Seed output</c>, which lists and tests outputs. The commands do not require a running seed.</summary>
internal static class OutputCommand
{
    private static readonly TimeSpan s_testTimeout = TimeSpan.FromSeconds(30);

    public static void AddTo(ProgramCommand root)
    {
        var output = root.AddCommand("output", "Message buses and collectors that get samples, changes of state and alerts");
        output.AddCommand("list", "Shows whether each output works").SetHandler(ListAsync);
        var test = output.AddCommand("test", "Connects to an output at once, from this machine");
        var name = new Argument<string>("OUTPUT") { Description = "Name of its block in monitor.seed.outputs" };
        test.Command.Add(name);
        test.SetHandler(run => TestAsync(run, run.Arguments.GetValue(name)!));
    }

    private static async Task<int> ListAsync(ProgramRun run)
    {
        var checkpoints = OutputCheckpoints.CreateStore(run.GetDataFolder()).Read();
        foreach (var output in LoadOutputs(run))
        {
            var status = checkpoints.Outputs.GetValueOrDefault(output.Name) is not { } progress ? "no seed has used it yet"
                : (progress.Trouble.Length > 0 ? $"fails since {TimestampFormat.Format(progress.TroubleMs)} UTC: {progress.Trouble}" : "works")
                    + (progress.Dropped > 0 ? $"; {progress.Dropped} samples dropped since the seed's start" : "");
            await run.PrintAsync($"{output.Name}  {output.Destination.Description}  {status}").ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }

    private static async Task<int> TestAsync(ProgramRun run, string name)
    {
        var outputs = LoadOutputs(run);
        var output = outputs.FirstOrDefault(o => o.Name == name)
            ?? throw new UserError($"there is no output {name}; there is {string.Join(", ", outputs.Select(o => o.Name))}");
        var time = run.Context.Time;
        var redactor = new SecretRedactor(run.Context.Environment.GetValueOrDefault);
        var startTimestamp = time.GetTimestamp();
        using var timeoutSource = new CancellationTokenSource(s_testTimeout, time);
        try
        {
            await output.Destination.TestAsync(redactor, timeoutSource.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Any exception is reported as a test failure.
            var error = timeoutSource.IsCancellationRequested ? $"no answer within {s_testTimeout.TotalSeconds:0} s" : OutputException.GetMessage(e);

            // Omit the inner exception, because it may contain a secret and would be printed at the debug log level.
            throw new UserError($"{name}, {output.Destination.Description}: {redactor.Scrub(error)}");
        }

        var elapsedSeconds = time.GetElapsedTime(startTimestamp).TotalSeconds;
        return await run.PrintAsync($"works: {output.Destination.Description}, in {elapsedSeconds:0.0} s").ConfigureAwait(false);
    }

    private static ImmutableArray<Output> LoadOutputs(ProgramRun run)
    {
        var outputs = Output.LoadAll(run.Settings, new ChannelDependencies(run.Context.Time, run.Context.Environment.GetValueOrDefault));
        return outputs.IsEmpty
            ? throw new UserError(
                "monitor.seed.outputs has none; docs/OUTPUTS.md shows how to write one. If the seed was started with --config FILE, give "
                    + "that here too")
            : outputs;
    }
}
