using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Client.Formatting;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Client.Tables;

internal static class EventTableWriter
{
    public static void WriteTable(CommandOutput output, IEnumerable<EventLine> lines, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = lines.Select(l => new[]
        {
            clock.FormatLongTime(l.TimeMs, buffer).ToString(),
            l.Name,
            l is { IsStateChange: true, FromLabel: "", NodeId.Length: > 0 } ? "none" : l.FromLabel,
            l.ToLabel,
            l.ReasonLabel,
        }).ToList();
        output.WriteTable(
            [Value("TIME"), Value("SUBJECT"), Value("FROM", 2), Status("EVENT"), Text("REASON")], rows, "no events in this time range");
    }

    /// <summary>Writes events for streaming output, without headers and with fixed column widths.</summary>
    public static void WriteStream(CommandOutput output, IEnumerable<EventLine> lines, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        foreach (var line in lines)
        {
            output.WriteLine(
                $"{clock.FormatLongTime(line.TimeMs, buffer)}  {line.Name,-20}  {line.ToLabel,-12}  {line.ReasonLabel}");
        }
    }
}
