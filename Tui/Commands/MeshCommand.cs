using System.CommandLine;

namespace ClusterMonitor.Tui;

internal static class MeshCommand
{
    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb("mesh", "Lists distances between agents, and to the seed, worst first");
        var json = JsonLines.Option();
        verb.Command.Add(json);
        verb.OnRun(async run =>
        {
            await using var link = SeedLink.Open(run);
            var frame = await link.AskAsync<MeshFrame>(new MeshPull()).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                JsonLines.Write(run, frame.Pairs.Select(pair => new DistanceDto(pair)));
            }
            else
            {
                WriteTable(run.Context, frame, new Clock(run.Context.Time));
            }

            return ExitCodes.Done;
        });
    }

    private static void WriteTable(ProgramContext context, MeshFrame frame, Clock clock)
    {
        if (frame.Pairs.Count == 0)
        {
            context.Out.WriteLine("nothing was measured yet: agents start within 10 s");
            return;
        }

        var buffer = new char[Quantity.BufferSize];
        var rows = frame.Pairs.Select(p => new[]
        {
            p.From,
            p.To,
            new DistanceDto(p).By,
            CheckTables.Phase(p.RoundTripUs, buffer).ToString(),
            p.SinceMs > 0 ? clock.Moment(p.SinceMs, buffer).ToString() : "",
            CheckTables.Phase(p.BeforeUs, buffer).ToString(),
            p.Reason,
        }).ToList();
        ReportTables.Write(
            context, ["FROM", "TO", "BY", "ROUND TRIP", "SINCE", "BEFORE", "REASON"], rows, numbersFrom: 3, numbersTo: 3);
    }
}
