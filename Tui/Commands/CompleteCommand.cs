using System.CommandLine;
using ClusterMonitor.Hosting.Manual;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements the hidden command with which the completion scripts ask the seed for names.</summary>
internal static class CompleteCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var command = root.AddCommand(CompletionSource.CommandName, "Print names for shell completion");
        command.Command.Hidden = true;
        var source = new Argument<string>("SOURCE");
        command.Add(source);
        command.SetHandler(async run =>
        {
            await using var link = SeedLink.Open(run);
            var names = await ListAsync(link, run.Arguments.GetRequiredValue(source), run.Context.Time).ConfigureAwait(false);
            foreach (var name in names.Distinct().Order(NaturalOrder.Comparer))
            {
                await run.PrintAsync(name).ConfigureAwait(false);
            }

            return ExitCodes.Success;
        });
    }

    private static async Task<IEnumerable<string>> ListAsync(SeedLink link, string source, TimeProvider time)
    {
        switch (source)
        {
            case CompletionSource.Nodes:
                var fleet = new FleetState();
                await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
                return fleet.Rows.Select(row => row.Name);
            case CompletionSource.Metrics:
                return (await MetricListCommand.ListAsync(link, time).ConfigureAwait(false)).Select(metric => metric.Name);
            case CompletionSource.Kinds:
                return (await link.AskAsync<ConfigKindList>(new ListConfigKinds()).ConfigureAwait(false)).Kinds.Select(kind => kind.Name);
            case CompletionSource.Alerts:
                var alerts = await link.AskAsync<AlertsFrame>(new AlertsPull()).ConfigureAwait(false);
                return alerts.Alerts.Where(alert => alert.State != AlertState.Resolved).Select(alert => alert.Id);
            case CompletionSource.Boards:
                return (await link.AskAsync<BoardFrame>(new BoardQuery()).ConfigureAwait(false)).Boards.Select(board => board.Name);
            case CompletionSource.Applications:
                var query = new WorkloadsQuery { Kind = WorkloadKind.WorkloadApplications };
                return (await link.AskAsync<WorkloadList>(query).ConfigureAwait(false)).Workloads.Select(workload => workload.Name);
            case CompletionSource.Checks:
                // The settings of all checks can exceed the frame size.
                var running = await link.GetChecksAsync().ConfigureAwait(false);
                var paused = await link.AskAsync<ConfigList>(new ListConfig { Kind = source, DisabledOnly = true }).ConfigureAwait(false);
                return running.Checks.Select(check => check.Name).Concat(paused.Items.Select(item => item.Name));
            default:
                return (await link.AskAsync<ConfigList>(new ListConfig { Kind = source }).ConfigureAwait(false)).Items.Select(i => i.Name);
        }
    }
}
