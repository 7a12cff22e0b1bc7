using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class ChecksCommand
{
    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("checks", "List checks, or show the details of one check");
        var name = new Argument<string>("NAME") { Description = "Check name", Arity = ArgumentArity.ZeroOrOne };
        var json = JsonLinesOutput.CreateOption();
        command.Add(name, json);
        command.SetHandler(async run =>
        {
            await using var link = SeedLink.Open(run);
            var checkName = run.Arguments.GetValue(name) ?? "";
            var frame = await link.GetChecksAsync(checkName).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, frame.Checks.Select(check => new CheckDto(check, includeHistory: checkName.Length > 0)));
            }
            else if (checkName.Length > 0)
            {
                CheckTableWriter.WriteDetails(run.Output, frame.Checks[0], new Clock(run.Context.Time));
            }
            else
            {
                CheckTableWriter.WriteTable(run.Output, frame, new Clock(run.Context.Time));
            }

            return ExitCodes.Success;
        });
    }
}
