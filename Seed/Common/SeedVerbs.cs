using System.CommandLine;

namespace ClusterMonitor.Seed.Common;

/// <summary>Shared by the verbs of <c>Seed</c>.</summary>
internal static class SeedVerbs
{
    public static DataFolder Folder(this ProgramRun run) => new(run.Settings.Text("monitor.data"));

    public static string RulesFile(this ProgramRun run) => run.Settings.OptionalText("monitor.seed.alerts.file") ?? run.Folder().Rules;

    /// <param name="check">Returns the fault of a value, to follow "it"; null: none.</param>
    public static Option<T> Checked<T>(this Option<T> option, Func<string, string?> check)
    {
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && check(token.Value) is { } problem)
            {
                result.AddError($"{option.Name} is \"{token.Value}\"; it {problem}");
            }
        });
        return option;
    }

    /// <summary>Address of the seed that runs on the data folder.</summary>
    public static HostPort RunningSeed(ProgramRun run) => SeedLock.WhereIs(run.Folder())
        ?? throw new UserError($"no seed has ever run on {run.Folder().Path}: give --data the folder of the running one");

    public static SeedLink OpenLink(this ProgramRun run) => SeedLink.Open(run, RunningSeed(run), run.Folder().OperatorCertificate);

    /// <summary>Sends that seed a command, and prints its answer.</summary>
    public static async Task<int> CommandAsync(this ProgramRun run, Func<string, object> request)
    {
        await using var link = run.OpenLink();
        var done = await link.AskAsync<OperatorDone>(request(CurrentUser.Name(run.Context.Environment.GetValueOrDefault))).ConfigureAwait(false);
        return await run.PrintAsync(done.Text).ConfigureAwait(false);
    }

    /// <summary>Prints a line.</summary>
    /// <returns>The exit code of a verb that has nothing else to do.</returns>
    public static async Task<int> PrintAsync(this ProgramRun run, string line)
    {
        await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(line)).ConfigureAwait(false);
        return ExitCodes.Done;
    }
}
