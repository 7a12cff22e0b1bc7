using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

internal static class MeshCommand
{
    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("mesh", "Show agent-to-agent and agent-to-seed latency in descending order");
        var json = JsonLinesOutput.CreateOption();
        command.Command.Add(json);
        command.SetHandler(async run =>
        {
            await using var link = SeedLink.Open(run);
            var frame = await link.AskAsync<MeshFrame>(new MeshPull()).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, frame.Pairs.Select(pair => new LatencyDto(pair)));
            }
            else
            {
                WriteTable(run.Output, frame, new Clock(run.Context.Time));
            }

            return ExitCodes.Success;
        });
    }

    private static void WriteTable(CommandOutput output, MeshFrame frame, Clock clock)
    {
        if (frame.Pairs.Count == 0)
        {
            output.WriteLine("no measurements yet; agents start measuring within 10 s");
            return;
        }

        var buffer = new char[Quantity.BufferSize];
        var rows = frame.Pairs.Select(pair => new[]
        {
            pair.From,
            pair.To,
            new LatencyDto(pair).By,
            CheckTableWriter.FormatLatency(pair.RoundTripUs, buffer).ToString(),
            pair.SinceMs > 0 ? clock.FormatShortTime(pair.SinceMs, buffer).ToString() : "",
            CheckTableWriter.FormatLatency(pair.BeforeUs, buffer).ToString(),
            pair.Reason,
        }).ToList();
        output.WriteTable(
            [
                Value("FROM"), Value("TO"), Value("METHOD", 4), Number("ROUND TRIP"), Value("SINCE", 3), Value("PREVIOUS", 3),
                Text("REASON", 2),
            ],
            rows);
    }
}
