using System.CommandLine;
using ClusterMonitor.Tui.Commands.Entries;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>The <c>clustermonitor</c> commands that manage nodes, users, tokens and certificates.</summary>
internal static class AccessCommands
{
    /// <summary>Must exceed the database timeout so that database errors are reported instead of a request timeout.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    public static void AddTo(ProgramCommand root, AccessClient client)
    {
        NodeCommands.AddTo(root.GetOrAddGroup("node"));
        MaintenanceCommands.AddTo(root.GetOrAddGroup("maintenance"));
        AccountCommands.AddTo(root, client);
        EnrollmentCommands.AddTo(root, client);
        IncidentCommands.AddTo(root.GetOrAddGroup("incident"));
        StatusListCommands.AddTo(root);
        AnnounceCommand.AddTo(root.GetOrAddGroup("seed"));
        AuditCommands.AddTo(root.GetOrAddGroup("audit"), client);
        ReportOptions.ConfigureCommand(root.GetOrAddGroup("report"));
    }

    public static string GetUserName(CommandInvocation run) => CurrentUser.GetName(run.Context.Environment.GetValueOrDefault);

    public static async Task<T> AskAsync<T>(CommandInvocation run, object request, TimeSpan? timeout = null)
        where T : class
    {
        await using var link = SeedLink.Open(run);
        return await link.AskAsync<T>(request, timeout ?? RequestTimeout).ConfigureAwait(false);
    }

    public static async Task<ConfigResult> ChangeAsync(
        CommandInvocation run, object request, Func<QueryRefused, UserError?>? mapRejection = null)
    {
        await using var link = SeedLink.Open(run);
        var result = await link.AskAsync<ConfigResult>(request, RequestTimeout, mapRejection).ConfigureAwait(false);
        await EntrySession.PrintWarningsAsync(run, link, request, result).ConfigureAwait(false);
        return result;
    }

    /// <summary>Adds a <c>list</c> command that prints a table or, with <c>--json</c>, one object per line.</summary>
    public static void AddList<T>(
        ProgramCommand group,
        string description,
        string emptyText,
        Func<CommandInvocation, Task<IEnumerable<T>>> read,
        IReadOnlyList<OutputColumn> columns,
        Func<T, string[]> formatRow) => AddList(group, description, emptyText, read, columns, (item, _) => formatRow(item));

    /// <summary>Adds a <c>list</c> command whose cells depend on whether they must fit a terminal.</summary>
    public static void AddList<T>(
        ProgramCommand group,
        string description,
        string emptyText,
        Func<CommandInvocation, Task<IEnumerable<T>>> read,
        IReadOnlyList<OutputColumn> columns,
        Func<T, CommandOutput, string[]> formatRow)
    {
        var command = group.AddCommand("list", description);
        var json = JsonLinesOutput.CreateOption();
        command.Add(json);
        command.SetHandler(async run =>
        {
            var items = await read(run).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, items);
            }
            else
            {
                run.Output.WriteTable(columns, items.Select(item => formatRow(item, run.Output)), emptyText);
            }

            return ExitCodes.Success;
        });
    }

    public static void AddWithArgument(
        ProgramCommand command, string name, string description, Func<CommandInvocation, string, Task<int>> handler)
    {
        var argument = new Argument<string>(name) { Description = description };
        command.Add(argument);
        command.SetHandler(run => handler(run, run.Arguments.GetRequiredValue(argument)));
    }

    public static string FormatTime(DateTimeOffset? time) =>
        time is { } value ? $"{TimestampFormat.Format(value.ToUnixTimeMilliseconds())}Z" : "-";

    /// <summary>Formats a time that is at most a few months away. A terminal gets the shorter local time.</summary>
    public static string FormatNearTime(DateTimeOffset? time, CommandOutput output) => time is { } value && output.Width is not null
        ? new Clock(output.Context.Time).FormatShortTime(value.ToUnixTimeMilliseconds(), new char[Quantity.BufferSize]).ToString()
        : FormatTime(time);
}
