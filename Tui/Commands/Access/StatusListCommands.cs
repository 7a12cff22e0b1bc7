using static ClusterMonitor.Hosting.Output.OutputColumn;
using static ClusterMonitor.Tui.Commands.Access.AccessCommands;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Implements <c>seed list</c>, <c>on-call list</c> and <c>output list</c>.</summary>
internal static class StatusListCommands
{
    private const string Unknown = "-";

    private static IReadOnlyList<OutputColumn> SeedColumns { get; } =
    [
        Value("NAME"), Value("ADDRESS", 4), Value("VERSION", 3), Value("ROLE"), Status("STATE"), Value("NODES", 1), Value("SETTINGS", 1),
        Text("LAST BACKUP", 2) with { MinTextWidth = 24 },
    ];

    public static void AddTo(ProgramCommand root)
    {
        AddList(
            root.GetOrAddGroup("seed"),
            "List the seeds with their version, role, state and node count",
            "no seeds",
            async run => (await AskAsync<SeedList>(run, new SeedListQuery()).ConfigureAwait(false)).Seeds.Select(SeedStatusDto.From),
            SeedColumns,
            FormatRow);
        AddList(
            root.GetOrAddGroup("on-call"),
            "List who is notified now and during the next two weeks",
            "no on-call shifts",
            async run => OnCallShiftDto.From(await AskAsync<ConfigList>(run, new ListConfig { Kind = "routes" }).ConfigureAwait(false)),
            [Value("FROM"), Text("NOTIFIED")],
            shift => [shift.StartText, shift.Gap ? $"{shift.Receivers} (gap)" : shift.Receivers]);
        AddList(
            root.GetOrAddGroup("output"),
            "List outputs and their status",
            "no outputs configured",
            async run => (await AskAsync<OutputList>(run, new ListOutputs()).ConfigureAwait(false)).Items.Select(OutputStatusDto.From),
            [Value("NAME"), Text("DESTINATION", 1), Text("STATE")],
            output => [output.Name, output.Destination ?? Unknown, FormatStatus(output)]);
    }

    private static string[] FormatRow(SeedStatusDto seed) =>
    [
        seed.Name,
        seed.Address,
        seed.Version ?? Unknown,
        seed.Role,
        seed.State,
        seed.Nodes?.ToString(CultureInfo.InvariantCulture) ?? Unknown,
        seed.FileError is not null ? "file error"
            : seed.SettingsCurrent switch { true => "current", false => "out of sync", null => Unknown },
        seed.FormatBackups(timeMs => $"{TimestampFormat.Format(timeMs)} UTC"),
    ];

    private static string FormatStatus(OutputStatusDto output)
    {
        var state = output.State switch
        {
            "ok" => "OK",
            "failing" => $"failing since {TimestampFormat.Format(output.FailingSince?.ToUnixTimeMilliseconds() ?? 0)} UTC: {output.Error}",
            "invalid" => $"invalid: {output.Error}",
            _ => "never started",
        };
        var count = output.DroppedSamples;
        var dropped = count > 0 ? $"; {count} {(count == 1 ? "sample" : "samples")} dropped since the seed started" : "";
        return state + dropped + (output.Seed is null ? "" : $" (on seed {output.Seed})");
    }
}
