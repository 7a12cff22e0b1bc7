using System.CommandLine;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Tui.Commands.Access;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>Seed audit</c>. It reads the database directly, so it also works while the seed is stopped.</summary>
internal static class AuditCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var command = root.AddCommand("audit", "Show the audit log");
        var json = new Option<bool>("--json") { Description = "Print JSON, in the format of GET /api/v1/audit" };
        AuditCommands.Configure(command, (run, query) => RunAsync(run, query, run.Arguments.GetValue(json)));
        command.Add(json);
    }

    private static async Task<int> RunAsync(CommandInvocation run, AuditQuery query, bool asJson)
    {
        if (AuditActionFilter.GetError(query.Action) is { } error)
        {
            throw new UsageError(error);
        }

        var database = run.OpenControlDatabase();
        if (!database.IsShared && !PathProbe.FileExists(run.GetDataFolder().ConfigDatabaseFile))
        {
            throw new UserError($"no audit log found in {run.GetDataFolder().Path}; set --data to the data directory of the seed");
        }

        var store = new AuditStore(database);
        var entries = await AuditCommands.ReadAllAsync(query, () => Task.FromResult(store.Query(query, includeAdminOnly: true)))
            .ConfigureAwait(false);
        return asJson ? await run.PrintAsync(Json.Serialize(entries)).ConfigureAwait(false) : AuditCommands.Print(run, entries);
    }
}
