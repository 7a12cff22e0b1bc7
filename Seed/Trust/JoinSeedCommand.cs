using System.CommandLine;

namespace ClusterMonitor.Seed.Trust;

/// <summary>
/// <c>Seed join HOST:PORT --token …</c>: makes this machine another seed of a cluster. Its keys are made here; the first seed gives the
/// certificates, and the two get to know each other. From then on plain <c>Seed</c> is enough.
/// </summary>
internal static class JoinSeedCommand
{
    private const int DefaultPort = 4053;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Settings given when joining that are stored, so that they need not be repeated.</summary>
    private static readonly string[] Kept =
    [
        "monitor.name", "monitor.seed.host", "monitor.seed.port", "monitor.seed.public-host", "monitor.seed.agent", SeedStorage.StoreKey,
    ];

    public static void AddTo(ProgramCommand root, Action<ProgramCommand> options, Func<ProgramRun, Task<int>> run)
    {
        var verb = root.Verb(
            "join",
            "Makes this machine another seed of a cluster, and runs it; Seed token create --role seed on the first one prints the line to "
                + "paste");
        var seed = new Argument<string>("HOST:PORT") { Description = "The first seed" };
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
            Description = "The token, from Seed token create --role seed",
            Required = true,
        };
        var noRun = new Option<bool>("--no-run") { Description = "Join without running the seed: a service does that" };
        verb.Add(seed, token, noRun);
        options(verb);
        verb.OnRun(async joining =>
        {
            HostPort.TryParse(joining.Arguments.GetValue(seed)!, DefaultPort, out var at, out _);
            if (!JoinToken.TryParse(joining.Arguments.GetValue(token)!, out var parsed, out var problem))
            {
                throw new UsageError(problem);
            }

            await JoinAsync(joining, at, parsed).ConfigureAwait(false);
            return joining.Arguments.GetValue(noRun) ? ExitCodes.Done : await run(joining).ConfigureAwait(false);
        });
    }

    /// <summary>
    /// The settings of a seed that has joined: those given when joining, where the current ones have no value. Other seeds listen on
    /// loopback until they are opened; a joined seed exists for other machines.
    /// </summary>
    public static MonitorSettings Remembered(DataFolder folder, MonitorSettings settings)
    {
        if (!File.Exists(folder.JoinedSeed))
        {
            return settings;
        }

        foreach (var line in File.ReadLines(folder.JoinedSeed).Where(l => l.Length > 0 && l[0] != '#'))
        {
            var end = line.IndexOf(' ', StringComparison.Ordinal);
            if (end > 0 && Kept.Contains(line[..end]))
            {
                settings = settings.WithDefault(line[..end], line[(end + 1)..], folder.JoinedSeed);
            }
        }

        return settings;
    }

    private static async Task JoinAsync(ProgramRun run, HostPort first, JoinToken token)
    {
        var context = run.Context;
        var settings = run.Settings;
        var folder = new DataFolder(settings.Text("monitor.data"));
        if (Directory.Exists(folder.Ca))
        {
            throw new UserError($"{folder.Path} is the folder of a cluster of its own, with its authority; give --data another one");
        }

        folder.Create(folder.Seed);
        using var alone = SeedLock.TryTake(folder, out _)
            ?? throw new UserError($"a seed runs on {folder.Path}; stop it first, or give --data another folder");
        var name = settings.Name("monitor.name", Environment.MachineName);
        if (File.Exists(folder.JoinedSeed) && LocalCertificateFile.IsOf(folder.SeedCertificate, token.Fingerprint, context.Time.GetUtcNow()))
        {
            context.Complain(
                $"{folder.Path} has joined this cluster already; the token was not used. To join again, first remove "
                    + $"{folder.SeedCertificate.Certificate} and, on the first seed, Seed cert revoke {name}");
            return;
        }

        using (var enrolled = await SeedEnrolment.RunAsync(
            new EnrollmentOptions(first, token, name, "", PeerRoles.Seed), context.Time, CancellationToken.None).ConfigureAwait(false))
        {
            LocalCertificateFile.Write(folder.SeedCertificate, enrolled.Certificate, enrolled.Key, enrolled.Authority, FileModes.OwnerFile);
        }

        // By its new certificate it asks for those of this machine's other programs, and who else there is.
        await using var link = SeedLink.Open(run, first, folder.SeedCertificate);
        var welcome = await link.AskAsync<DashboardWelcome>(new DashboardHello { Who = name, Version = ProgramContext.Version })
            .ConfigureAwait(false);
        await LocalCertificates
            .PrepareAsync(folder, name, context.Time, _ => { }, wanted => FirstSeed.AskAsync(link.System, first, wanted))
            .ConfigureAwait(false);
        var store = await StoreOfAsync(link.System, first).ConfigureAwait(false);

        // Seeds with a shared database all report the same name. The new seed finds them in the database instead.
        var links = PeerLinks.Of(link.System);
        var peer = store.Length > 0 ? links.Who(await links.ConnectAsync(first, CancellationToken.None).ConfigureAwait(false)) : null;
        var firstName = peer?.Name ?? welcome.Seed.Name;
        var all = SeedRoster.Empty.Told([(firstName, first), .. SeedRoster.Places(store.Length > 0 ? [] : welcome.Others)], []);
        SeedList.Write(folder.Seeds, all, FileModes.OwnerFile);
        Remember(folder, settings.WithDefault(SeedStorage.StoreKey, store, first.ToString()), name);
        context.Complain(
            $"joined as seed {name}, with {firstName} at {first}; from now on plain Seed with the same --data is enough");
    }

    /// <summary>The database that the first seed shares. Empty: it keeps its own, as those of older releases, which don't answer.</summary>
    private static async Task<string> StoreOfAsync(ActorSystem system, HostPort first)
    {
        try
        {
            var registrar = await SeedActorPaths.FindAsync(system, first, RenewalOptions.DoorName).ConfigureAwait(false);
            return (await system.ActorSelection(registrar).Ask<StoreGiven>(new StoreWanted(), Patience).ConfigureAwait(false)).Store;
        }
        catch (Exception e) when (e is AskTimeoutException or TimeoutException)
        {
            return "";
        }
    }

    private static void Remember(DataFolder folder, MonitorSettings settings, string name)
    {
        var lines = Kept.Where(k => !settings.IsDefault(k)).Select(k => $"{k} {settings.Text(k)}").ToList();
        if (settings.IsDefault("monitor.name"))
        {
            lines.Add($"monitor.name {name}");
        }

        if (settings.IsDefault("monitor.seed.host"))
        {
            lines.Add("monitor.seed.host 0.0.0.0");
        }

        var text = string.Concat(lines
            .Prepend("# Written by Seed join; options and a configuration file go over it.")
            .Select(l => l + "\n"));
        FileModes.WriteAtomically(folder.JoinedSeed, System.Text.Encoding.UTF8.GetBytes(text), FileModes.OwnerFile);
    }
}
