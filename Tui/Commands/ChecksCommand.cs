using System.CommandLine;

namespace ClusterMonitor.Tui;

internal static class ChecksCommand
{
    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb("checks", "Shows checked services; with NAME, one in detail");
        var name = new Argument<string>("NAME") { Description = "Name of a check", Arity = ArgumentArity.ZeroOrOne };
        var json = JsonLines.Option();
        verb.Add(name, json);
        verb.OnRun(async run =>
        {
            await using var link = SeedLink.Open(run);
            var one = run.Arguments.GetValue(name) ?? "";
            var frame = await link.AskAsync<ChecksFrame>(new ChecksPull { Check = one }).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                JsonLines.Write(run, frame.Services.Select(service => new ServiceDto(service, withPast: one.Length > 0)));
            }
            else if (one.Length > 0)
            {
                CheckTables.WriteOne(run.Context, frame.Services[0], new Clock(run.Context.Time));
            }
            else
            {
                CheckTables.WriteTable(run.Context, frame, new Clock(run.Context.Time));
            }

            return ExitCodes.Done;
        });
    }
}
