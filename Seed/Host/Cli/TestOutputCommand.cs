using System.CommandLine;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>output test</c>, which does not require a running seed.</summary>
internal static class TestOutputCommand
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(30);

    public static void AddTo(ProgramCommand output)
    {
        var test = output.AddCommand("test", "Test the connection to an output from this host");
        var name = new Argument<string>("OUTPUT") { Description = "Output name, as shown by `clustermonitor output list`" };
        test.Command.Add(name);
        test.SetHandler(run => TestAsync(run, run.Arguments.GetValue(name)!));
    }

    private static async Task<int> TestAsync(CommandInvocation run, string name)
    {
        var outputs = GetOutputs(run, run.ReadConfig());
        var entry = outputs.FirstOrDefault(o => o.Name == name)
            ?? throw new UserError($"unknown output \"{name}\"; configured outputs: {string.Join(", ", outputs.Select(o => o.Name))}");
        var output = Load(run, entry);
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

    private static ImmutableArray<SharedEntry> GetOutputs(CommandInvocation run, ConfigSnapshot snapshot)
    {
        _ = Output.LoadAll(run.Settings, CreateDependencies(run));
        return new SharedSettings(run.LoadLocalSettings(), snapshot).Outputs is { IsEmpty: false } outputs
            ? outputs
            : throw new UserError(
                "no outputs configured in monitor.seed.outputs; see docs/reference/outputs.md. If the seed was started with --config FILE, "
                    + "pass the same option to this command");
    }

    private static Output Load(CommandInvocation run, SharedEntry entry)
    {
        try
        {
            return Output.Load(entry, CreateDependencies(run));
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e);
        }
    }

    private static ChannelDependencies CreateDependencies(CommandInvocation run) =>
        new(run.Context.Time, run.Context.Environment.GetValueOrDefault);
}
