using System.CommandLine;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements <c>seed join HOST:PORT --token TOKEN</c>, which adds this host to a cluster as an additional seed. Keys are generated
/// locally, and the first seed issues the certificates. After joining, the seed can be started with <c>seed run</c>.
/// </summary>
internal static class JoinSeedCommand
{
    private const int DefaultPort = 4053;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The settings that are saved when joining so that they do not have to be specified on every start.</summary>
    private static readonly string[] PersistedKeys =
    [
        "monitor.name", "monitor.seed.host", "monitor.seed.port", "monitor.seed.public-host", "monitor.seed.agent",
        SeedStorageOptions.StoreKey,
    ];

    public static void AddTo(ProgramCommand root, Action<ProgramCommand> addOptions, Func<CommandInvocation, Task<int>> runSeed)
    {
        var command = root.AddCommand(
            "join",
            "Add this seed to an existing cluster and start it. To get the join command, run "
                + "`clustermonitor join-token create --role seed` on the first seed",
            SeedLookup.None);
        var seed = new Argument<string>("HOST:PORT") { Description = "Address of the first seed" };
        seed.Validators.Add(result =>
        {
            if (result.Tokens is [var argument] && OptionValidators.ValidateAddress(argument.Value) is { } error)
            {
                result.AddError($"invalid seed address \"{argument.Value}\": {error}");
            }
        });
        var token = new Option<string>("--token")
        {
            HelpName = "TOKEN",
            Description = "Join token from `clustermonitor join-token create --role seed`",
            Required = true,
        };
        var noRun = new Option<bool>("--no-run") { Description = "Join without starting the seed, for example when it runs as a service" };
        command.Add(seed, token, noRun);
        addOptions(command);
        command.SetPrivilegedHandler(async joinRun =>
        {
            HostPort.TryParse(joinRun.Arguments.GetValue(seed)!, DefaultPort, out var seedAddress, out _);
            if (!JoinToken.TryParse(joinRun.Arguments.GetValue(token)!, out var joinToken, out var error))
            {
                throw new UsageError(error);
            }

            await JoinAsync(joinRun, seedAddress, joinToken).ConfigureAwait(false);
            return joinRun.Arguments.GetValue(noRun) ? ExitCodes.Success : await runSeed(joinRun).ConfigureAwait(false);
        });
    }

    /// <summary>
    /// Applies the settings saved at join time as defaults. Unlike other seeds, which listen on loopback by default, a joined seed listens
    /// on all interfaces.
    /// </summary>
    public static MonitorSettings ApplySavedSettings(DataFolder folder, MonitorSettings settings)
    {
        if (!PathProbe.FileExists(folder.JoinedSeedFile))
        {
            return settings;
        }

        foreach (var line in File.ReadLines(folder.JoinedSeedFile).Where(l => l.Length > 0 && l[0] != '#'))
        {
            var separatorIndex = line.IndexOf(' ', StringComparison.Ordinal);
            if (separatorIndex > 0 && PersistedKeys.Contains(line[..separatorIndex]))
            {
                settings = settings.WithDefault(line[..separatorIndex], line[(separatorIndex + 1)..], folder.JoinedSeedFile);
            }
        }

        return settings;
    }

    private static async Task JoinAsync(CommandInvocation run, HostPort firstSeed, JoinToken token)
    {
        SupportedPlatforms.EnsureSeveralSeedsAreSupported();
        var context = run.Context;
        var settings = run.Settings;
        var folder = new DataFolder(settings.GetString("monitor.data"));
        using var account = ServiceAccountScope.Enter(folder);
        if (PathProbe.DirectoryExists(folder.CaDirectory))
        {
            throw new UserError($"{folder.Path} already contains a cluster CA; specify a different directory with --data");
        }

        folder.CreateSubdirectory(folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(folder, out _)
            ?? throw new UserError($"a seed is already running in {folder.Path}; stop it or specify a different directory with --data");
        var name = settings.GetNodeName("monitor.name", Environment.MachineName);
        if (PathProbe.FileExists(folder.JoinedSeedFile)
            && LocalCertificateFile.IsValidForCluster(folder.SeedCertificate, token.Fingerprint, context.Time.GetUtcNow()))
        {
            context.WriteError(
                $"{folder.Path} has already joined this cluster; the token was not used. To rejoin, remove "
                    + $"{folder.SeedCertificate.Certificate} and run `clustermonitor cert revoke {name}` on the first seed");
            return;
        }

        using (var enrollment = await EnrollmentClient.RunAsync(
            new EnrollmentOptions(firstSeed, token, name, "", PeerRoles.Seed), context.Time, CancellationToken.None).ConfigureAwait(false))
        {
            LocalCertificateFile.Write(
                folder.SeedCertificate, enrollment.Certificate, enrollment.Key, enrollment.CaCertificate, FileModes.OwnerFile);
        }

        // Authenticate with the new seed certificate to fetch the seed list and the local client certificates.
        await using var link = SeedLink.Open(run, firstSeed, folder.SeedCertificate, "correct its address in the join command");
        var welcome = await link.AskAsync<DashboardWelcome>(new DashboardHello { User = name, Version = ProgramContext.Version })
            .ConfigureAwait(false);
        await LocalCertificateManager
            .PrepareAsync(
                folder,
                name,
                new ClockMonitor(context.Time),
                context.WriteError,
                request => IssuingSeedClient.RequestCertificateAsync(link.System, firstSeed, request))
            .ConfigureAwait(false);
        var databaseAddress = await GetSharedDatabaseAddressAsync(link.System, firstSeed).ConfigureAwait(false);

        // Seeds that share a database all report the same name, so the new seed discovers them through the database instead.
        var links = PeerLinkManager.Get(link.System);
        var peer = databaseAddress.Length > 0
            ? links.GetPeer(await links.ConnectAsync(firstSeed, CancellationToken.None).ConfigureAwait(false))
            : null;
        var firstName = peer?.Name ?? welcome.Seed.Name;
        var roster = SeedRoster.Empty.Merge(
            [(firstName, firstSeed), .. SeedRoster.ParseAddresses(databaseAddress.Length > 0 ? [] : welcome.Others)], []);
        SeedRosterStore.Write(folder.SeedListFile, roster, FileModes.OwnerFile);
        SaveSettings(folder, settings.WithDefault(SeedStorageOptions.StoreKey, databaseAddress, firstSeed.ToString()), name);
        context.WriteError(
            $"joined {firstName} at {firstSeed} as seed {name}; to start it later, run `clustermonitor seed run` with the same --data");
    }

    /// <summary>Returns the address of the shared database, or an empty string if the first seed uses a local database.</summary>
    private static async Task<string> GetSharedDatabaseAddressAsync(ActorSystem system, HostPort firstSeed)
    {
        try
        {
            var renewalPath = await SeedActorPaths.ResolveAsync(system, firstSeed, RenewalOptions.EnrollmentActorName)
                .ConfigureAwait(false);
            return (await system.ActorSelection(renewalPath).Ask<StoreResponse>(new StoreRequest(), RequestTimeout)
                .ConfigureAwait(false)).Store;
        }
        catch (Exception e) when (e is AskTimeoutException or TimeoutException)
        {
            throw new UserError($"no response from seed {firstSeed}; check that it is running, and join again", e);
        }
    }

    private static void SaveSettings(DataFolder folder, MonitorSettings settings, string name)
    {
        var lines = PersistedKeys.Where(k => !settings.IsDefault(k)).Select(k => $"{k} {settings.GetString(k)}").ToList();
        if (settings.IsDefault("monitor.name"))
        {
            lines.Add($"monitor.name {name}");
        }

        if (settings.IsDefault("monitor.seed.host"))
        {
            lines.Add("monitor.seed.host 0.0.0.0");
        }

        var text = string.Concat(lines
            .Prepend("# Generated by `clustermonitor seed join`. Command-line options and the config file override these settings.")
            .Select(l => l + "\n"));
        FileModes.WriteAtomically(folder.JoinedSeedFile, System.Text.Encoding.UTF8.GetBytes(text), FileModes.OwnerFile);
    }
}
