using System.CommandLine;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Tui.Commands;

/// <summary>Implements <c>clustermonitor login</c> and <c>logout</c>, which manage the user's certificate for a remote seed.</summary>
internal static class LoginCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var login = root.AddCommand(
            "login",
            "Log in to a remote seed. To get the login command, run `clustermonitor join-token create --role operator` on the seed",
            SeedLookup.None);
        ConfigureLogin(login);
        root.AddCommand("logout", "Remove the saved login", SeedLookup.None).SetPrivilegedHandler(run => Task.FromResult(LogOut(run)));
    }

    private static void ConfigureLogin(ProgramCommand command)
    {
        var seed = new Argument<string>("HOST:PORT") { Description = "Seed address" };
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
            Description = "Join token from `clustermonitor join-token create --role viewer`",
            Required = true,
        };
        command.Add(seed, token);
        command.AddOption(
            "--name",
            "monitor.name",
            "NAME",
            "Certificate name shown on the seed [default: USER-HOSTNAME]",
            OptionValidators.ValidateNodeName);
        command.SetPrivilegedHandler(run =>
        {
            HostPort.TryParse(run.Arguments.GetValue(seed)!, SeedAddressResolver.DefaultPort, out var seedAddress, out _);
            return JoinToken.TryParse(run.Arguments.GetValue(token)!, out var joinToken, out var error)
                ? LogInAsync(run, seedAddress, joinToken)
                : throw new UsageError(error);
        });
    }

    /// <summary>Obtains a certificate and saves it with the seed address. Returns the name and role in the certificate.</summary>
    private static async Task<(string Name, string Role)> EnrollAsync(
        CommandInvocation run, DataFolder dataFolder, HostPort seed, JoinToken token)
    {
        var context = run.Context;
        if (Directory.Exists(dataFolder.CaDirectory) || File.Exists(dataFolder.SeedCertificate.Certificate))
        {
            throw new UserError(
                $"{dataFolder.Path} is a seed data directory and does not require a token; "
                    + $"run `clustermonitor {dataFolder.CommandLineOption}`. "
                    + "To join another seed, specify a different directory with --data");
        }

        dataFolder.CreateSubdirectory(dataFolder.DashboardDirectory);
        var user = context.Environment.GetValueOrDefault("USER") is { Length: > 0 } environmentUser
            ? environmentUser
            : Environment.UserName;
        var name = run.Settings.GetNodeName("monitor.name", $"{user}-{Environment.MachineName}");
        using var enrollment = await EnrollmentClient
            .RunAsync(new EnrollmentOptions(seed, token, name, "", AkkaConfig.DashboardRole), context.Time, CancellationToken.None)
            .ConfigureAwait(false);
        LocalCertificateFile.Write(
            dataFolder.DashboardCertificate, enrollment.Certificate, enrollment.Key, enrollment.CaCertificate, FileModes.GroupFile);
        FileModes.WriteAtomically(dataFolder.JoinedDashboardFile, Encoding.UTF8.GetBytes($"{seed}\n"), FileModes.GroupFile);
        return (name, ControlCharEscaper.Escape(enrollment.Role));
    }

    private static async Task<int> LogInAsync(CommandInvocation run, HostPort seed, JoinToken token)
    {
        var folder = GetFolder(run);
        using var account = ServiceAccountScope.Enter(folder);
        try
        {
            if (!HasDataOption(run))
            {
                FileModes.CreateFolder(Path.GetDirectoryName(folder.Path)!, FileModes.OwnerFolder);
                FileModes.CreateFolder(folder.Path, FileModes.OwnerFolder);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(folder.Path, "create", e);
        }

        using var previous = LocalCertificateFile.TryRead(folder.DashboardCertificate);
        var (name, role) = await EnrollAsync(run, folder, seed, token).ConfigureAwait(false);

        // The failover addresses may belong to the cluster of an earlier login.
        File.Delete(folder.DashboardSeedListFile);
        run.Output.WriteLine($"Logged in to {seed} as {name} ({PeerRoles.GetDisplayName(role)})");
        if (previous is not null)
        {
            run.Context.WriteError($"replaced the previous login. {FormatRevocationHint(previous)}");
        }

        if (!HasDataOption(run) && run.Context.Environment.ContainsKey("MONITOR_DATA"))
        {
            run.Context.WriteError("MONITOR_DATA takes precedence over this login; unset it to use the remote seed");
        }

        return ExitCodes.Success;
    }

    private static int LogOut(CommandInvocation run)
    {
        var folder = GetFolder(run);
        using var account = ServiceAccountScope.Enter(folder);
        if (!SeedAddressResolver.HasJoined(folder))
        {
            throw new UserError("not logged in");
        }

        using var certificate = LocalCertificateFile.TryRead(folder.DashboardCertificate);
        try
        {
            Directory.Delete(folder.DashboardDirectory, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(folder.DashboardDirectory, "delete", e);
        }

        run.Output.WriteLine($"Logged out. {FormatRevocationHint(certificate)}");
        return ExitCodes.Success;
    }

    // Revoking by name would also revoke any other login, node or seed that has the same name.
    private static string FormatRevocationHint(X509Certificate2? certificate) =>
        $"To revoke its certificate, run `clustermonitor cert revoke {certificate?.SerialNumber ?? "SERIAL"}` on the seed";

    private static bool HasDataOption(CommandInvocation run) => run.Arguments.GetResult("--data") is not null;

    private static DataFolder GetFolder(CommandInvocation run) => HasDataOption(run)
        ? new DataFolder(run.Settings.GetString(SeedLocator.DataKey))
        : UserStateFolder.Locate(run.Context.Environment.GetValueOrDefault)?.Login
            ?? throw new UserError("the home directory is unknown; set HOME or XDG_STATE_HOME, or specify a directory with --data");
}
