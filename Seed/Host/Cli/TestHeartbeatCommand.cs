using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>receiver test-heartbeat</c>. Environment secrets are resolved from the calling shell.</summary>
internal static class TestHeartbeatCommand
{
    public static void AddTo(ProgramCommand receiver) => receiver
        .AddCommand("test-heartbeat", "Send a test request to the heartbeat URL in the rules file", SeedLookup.Local)
        .SetHandler(RunAsync);

    private static async Task<int> RunAsync(CommandInvocation run)
    {
        var file = run.GetRulesFilePath();
        var dependencies = new ChannelDependencies(run.Context.Time, run.Context.Environment.GetValueOrDefault).WithSettings(run.Settings);
        var config = DeadMansSwitchConfig.Read(ReadRulesFile(run).Find([DeadMansSwitchConfig.Key]), dependencies)
            ?? throw new UserError($"{DeadMansSwitchConfig.Key} is not configured in {file}; see docs/reference/receivers.md");
        return await config.SendAsync().ConfigureAwait(false) is { } error
            ? throw new UserError($"failed to send heartbeat to {config.Url.DisplayText}: {error}")
            : await run.PrintAsync($"Heartbeat sent to {config.Url.DisplayText}").ConfigureAwait(false);
    }

    private static HoconObject ReadRulesFile(CommandInvocation run) => run.GetRulesFilePath() is var path && PathProbe.FileExists(path)
        ? FormerKeys.Rename(HoconFile.Read(path, run.Context.Environment.GetValueOrDefault), [])
        : HoconObject.Empty;
}
