using System.CommandLine;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Tui.Commands;

/// <summary>
/// Implements <c>Tui join HOST:PORT --token TOKEN</c>, which obtains a dashboard or operator certificate from a seed and saves the seed
/// address.
/// </summary>
internal static class JoinDashboardCommand
{
    public static void AddTo(ProgramCommand root) => Configure(
        root.AddCommand(
            "join", "Join a remote seed. To get a token, run `clustermonitor join-token create --role viewer` on the seed"),
        JoinAsync);

    public static void Configure(ProgramCommand command, Func<CommandInvocation, HostPort, JoinToken, Task<int>> join)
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
                ? join(run, seedAddress, joinToken)
                : throw new UsageError(error);
        });
    }

    /// <summary>Obtains a certificate and saves it with the seed address. Returns the name and role in the certificate.</summary>
    public static async Task<(string Name, string Role)> EnrollAsync(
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

    private static async Task<int> JoinAsync(CommandInvocation run, HostPort seed, JoinToken token)
    {
        var dataFolder = new DataFolder(run.Settings.GetString("monitor.data"));
        using var account = ServiceAccountScope.Enter(dataFolder);
        var (name, role) = await EnrollAsync(run, dataFolder, seed, token).ConfigureAwait(false);
        run.Context.WriteError(
            $"joined as {name} ({role}) and saved the key and certificate in {dataFolder.DashboardDirectory}. "
                + "To connect, run `clustermonitor` with the same --data directory");
        return ExitCodes.Success;
    }
}
