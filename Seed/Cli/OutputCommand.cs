using System.CommandLine;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Outbound;
using ClusterMonitor.Seed.Outputs;

namespace ClusterMonitor.Seed.Cli;

/// <summary>Implements <c>Seed output</c>, which lists and tests outputs. The commands do not require a running seed.</summary>
internal static class OutputCommand
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);

    public static void AddTo(ProgramCommand root)
    {
        var output = root.AddCommand("output", "Manage outputs that export samples, state changes and alerts");
        output.AddCommand("list", "List outputs and their status").SetHandler(ListAsync);
        var test = output.AddCommand("test", "Test the connection to an output from this host");
        var name = new Argument<string>("OUTPUT") { Description = "Output name, as configured in monitor.seed.outputs" };
        test.Command.Add(name);
        test.SetHandler(run => TestAsync(run, run.Arguments.GetValue(name)!));
    }

    private static async Task<int> ListAsync(CommandInvocation run)
    {
        var checkpoints = OutputCheckpoints.CreateStore(run.GetDataFolder()).Read();
        foreach (var output in LoadOutputs(run))
        {
            var status = checkpoints.Outputs.GetValueOrDefault(output.Name) is not { } progress ? "never started"
                : (progress.Error.Length > 0
                    ? $"failing since {TimestampFormat.Format(progress.ErrorChangedMs)} UTC: {progress.Error}"
                    : "OK")
                    + (progress.Dropped > 0
                        ? $"; {progress.Dropped} {(progress.Dropped == 1 ? "sample" : "samples")} dropped since the seed started"
                        : "");
            await run.PrintAsync($"{output.Name}  {output.Destination.Description}  {status}").ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }

    private static async Task<int> TestAsync(CommandInvocation run, string name)
    {
        var outputs = LoadOutputs(run);
        var output = outputs.FirstOrDefault(o => o.Name == name)
            ?? throw new UserError($"unknown output \"{name}\"; configured outputs: {string.Join(", ", outputs.Select(o => o.Name))}");
        var time = run.Context.Time;
        var redactor = new SecretRedactor(run.Context.Environment.GetValueOrDefault);
        var startTimestamp = time.GetTimestamp();
        using var timeoutSource = new CancellationTokenSource(TestTimeout, time);
        try
        {
            await output.Destination.TestAsync(redactor, timeoutSource.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            var error = timeoutSource.IsCancellationRequested
                ? $"timed out after {TestTimeout.TotalSeconds:0}s"
                : OutputException.GetMessage(e);

            // Omit the inner exception, because it may contain a secret and would be printed at the debug log level.
            throw new UserError($"test failed for output {name} ({output.Destination.Description}): {redactor.Scrub(error)}");
        }

        var elapsedSeconds = time.GetElapsedTime(startTimestamp).TotalSeconds;
        return await run.PrintAsync($"OK: {output.Destination.Description} ({elapsedSeconds:0.0}s)").ConfigureAwait(false);
    }

    private static ImmutableArray<Output> LoadOutputs(CommandInvocation run)
    {
        var outputs = Output.LoadAll(run.Settings, new ChannelDependencies(run.Context.Time, run.Context.Environment.GetValueOrDefault));
        return outputs.IsEmpty
            ? throw new UserError(
                "no outputs configured in monitor.seed.outputs; see docs/OUTPUTS.md. If the seed was started with --config FILE, "
                    + "pass the same option to this command")
            : outputs;
    }
}
