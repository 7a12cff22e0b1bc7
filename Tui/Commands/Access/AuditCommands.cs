using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Implements <c>audit list</c>.</summary>
internal static class AuditCommands
{
    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(30);

    public static void AddTo(ProgramCommand group, AccessClient client)
    {
        var command = group.AddCommand("list", "List changes, actions and denied requests");
        var json = JsonLinesOutput.CreateOption();
        var since = CreateOption("--since", "TIME", "Start of the time range, as a time or a duration before now [default: 24h]");
        var until = CreateOption("--until", "TIME", "End of the time range [default: now]");
        var user = CreateOption("--user", "NAME", "Filter by user, token, certificate or rule");
        var action = CreateOption("--action", "ACTION", "Filter by action, such as alert.acknowledge, or by resource, such as alert");
        var target = CreateOption("--target", "NAME", "Filter by the name or ID of the affected resource");
        var node = CreateOption("--node", "NAME", "Filter by node or check");
        var outcome = CreateOption("--outcome", "OUTCOME", "Filter by outcome: succeeded, failed, denied or unknown");
        command.Add(since, until, user, action, target, node, outcome, json);
        command.SetHandler(async run =>
        {
            var query = new AuditQuery
            {
                FromMs = ParseTimeMs(run, since, "24h"),
                ToMs = ParseTimeMs(run, until, "now") + 1,
                User = run.Arguments.GetValue(user) ?? "",
                Action = run.Arguments.GetValue(action) ?? "",
                Target = run.Arguments.GetValue(target) ?? "",
                Node = run.Arguments.GetValue(node) ?? "",
            };
            if (run.Arguments.GetValue(outcome) is { } text)
            {
                query.Outcome = AuditOutcomes.Parse(outcome.Name, text);
            }

            var entries = await ReadAllAsync(run, client, query).ConfigureAwait(false);
            if (!run.Arguments.GetValue(json))
            {
                return Print(run, entries);
            }

            JsonLinesOutput.Write(run, entries);
            return ExitCodes.Success;
        });
    }

    /// <summary>Advances the cursor of the query through all pages and returns the entries in chronological order.</summary>
    private static async Task<IEnumerable<AuditEntryDto>> ReadAllAsync(CommandInvocation run, AccessClient client, AuditQuery query)
    {
        var pages = new Stack<AuditPage>();
        SeedLink? link = null;
        try
        {
            do
            {
                pages.Push(await client.TryAnswerLocallyAsync<AuditPage>(run, query).ConfigureAwait(false)
                    ?? await (link ??= SeedLink.Open(run)).AskAsync<AuditPage>(query, PageTimeout).ConfigureAwait(false));
                query.Cursor = pages.Peek().Next;
            }
            while (query.Cursor.Length > 0);
        }
        finally
        {
            await (link?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
        }

        return pages.SelectMany(page => page.Entries).Select(entry => new AuditEntryDto(entry));
    }

    private static Option<string> CreateOption(string name, string helpName, string description) =>
        new(name) { HelpName = helpName, Description = description };

    public static long ParseTimeMs(CommandInvocation run, Option<string> option, string defaultValue) =>
        TimeParser.TryParse(run.Arguments.GetValue(option) ?? defaultValue, run.Context.Time, out var time)
            ? time.ToUnixTimeMilliseconds()
            : throw new UsageError($"{option.Name} must be {TimeParser.ExpectedFormat}");

    private static int Print(CommandInvocation run, IEnumerable<AuditEntryDto> entries)
    {
        // A terminal gets the local time, and the remark in a column that it can drop.
        var isCompact = run.Output.Width is not null;
        var clock = new Clock(run.Context.Time);
        OutputColumn[] columns =
        [
            Value("TIME"), Value("USER"), Value("ACTION"), Text("TARGET") with { MinTextWidth = 16 }, Value("NODE", 3),
            Status("OUTCOME"), Text("DETAIL", 1), Value("REMARK", 2),
        ];
        var shown = isCompact ? .. : ..^1;
        run.Output.WriteTable(columns[shown], entries.Select(entry => FormatRow(entry)[shown]), "no audit entries found");
        return ExitCodes.Success;

        string[] FormatRow(AuditEntryDto entry) =>
        [
            isCompact ? clock.FormatTimestamp(entry.Time.ToUnixTimeMilliseconds(), new char[Quantity.BufferSize]).ToString()
                : FormatTime(entry),
            isCompact ? entry.User : FormatUser(entry),
            entry.Action,
            entry.Target,
            entry.Node ?? entry.Check ?? "-",
            entry.Outcome,
            FormatDetail(entry),
            entry.Remark ?? "",
        ];
    }

    private static string FormatTime(AuditEntryDto entry) =>
        entry.Time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static string FormatUser(AuditEntryDto entry) => entry.Remark is null ? entry.User : $"{entry.User} ({entry.Remark})";

    private static string FormatDetail(AuditEntryDto entry) =>
        entry.Error is null ? entry.Detail : entry.Detail.Length == 0 ? entry.Error : $"{entry.Error} ({entry.Detail})";
}
