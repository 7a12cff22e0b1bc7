using System.CommandLine;

namespace ClusterMonitor.Tui;

/// <summary>
/// <c>Tui join HOST:PORT --token …</c>: gets a dashboard's (or operator's) certificate from the seed and remembers where it is.
/// </summary>
internal static class JoinDashboardCommand
{
    public static void Add(ProgramRunner runner)
    {
        var verb = runner.Root.Verb(
            "join", "Joins a seed to watch it from this machine; Seed token create --role dashboard there prints the line to paste");
        var seed = new Argument<string>("HOST:PORT") { Description = "The seed" };
        seed.Validators.Add(result =>
        {
            if (result.Tokens is [var given] && OptionChecks.Address(given.Value) is { } problem)
            {
                result.AddError($"the seed is \"{given.Value}\"; it {problem}");
            }
        });
        var token = new Option<string>("--token")
        {
            HelpName = "TOKEN",
            Description = "The token, from Seed token create --role dashboard",
            Required = true,
        };
        verb.Add(seed, token);
        verb.Option(
            "--name", "monitor.name", "NAME", "Name of this certificate in the seed's lists [default: user-machine]", OptionChecks.Name);
        verb.OnRun(run =>
        {
            HostPort.TryParse(run.Arguments.GetValue(seed)!, JoinedSeed.DefaultPort, out var at, out _);
            return JoinToken.TryParse(run.Arguments.GetValue(token)!, out var parsed, out var problem)
                ? JoinAsync(run, at, parsed)
                : throw new UsageError(problem);
        });
    }

    private static async Task<int> JoinAsync(ProgramRun run, HostPort seed, JoinToken token)
    {
        var context = run.Context;
        var data = new DataFolder(run.Settings.Text("monitor.data"));
        if (Directory.Exists(data.Ca) || File.Exists(data.SeedCertificate.Certificate))
        {
            throw new UserError(
                $"{data.Path} is a seed's own data folder: its dashboards need no token, plain Tui {data.Option} is enough; to watch "
                    + "another seed from here, give --data another folder");
        }

        data.Create(data.Dashboard);
        var user = context.Environment.GetValueOrDefault("USER") is { Length: > 0 } u ? u : Environment.UserName;
        var name = run.Settings.Name("monitor.name", $"{user}-{Environment.MachineName}");
        using var enrolled = await SeedEnrolment
            .RunAsync(new EnrollmentOptions(seed, token, name, "", AkkaConfig.DashboardRole), context.Time, CancellationToken.None)
            .ConfigureAwait(false);
        LocalCertificateFile.Write(data.DashboardCertificate, enrolled.Certificate, enrolled.Key, enrolled.Authority, FileModes.GroupFile);
        FileModes.WriteAtomically(JoinedSeed.FileIn(data), Encoding.UTF8.GetBytes($"{seed}\n"), FileModes.GroupFile);
        context.Complain(
            $"joined as {name} ({ControlCharEscaper.Escape(enrolled.Role)}); key and certificate are in {data.Dashboard}, and from now on plain Tui "
                + "with the same --data is enough");
        return ExitCodes.Done;
    }
}
