using System.CommandLine;
using ClusterMonitor.Hosting.Enrollment;

namespace ClusterMonitor.Tui.Commands;

/// <summary>
/// Implements <c>Tui join HOST:PORT --token TOKEN</c>, which obtains a dashboard or operator certificate from a seed and saves the seed
/// address.
/// </summary>
internal static class JoinDashboardCommand
{
    public static void Register(ProgramRunner runner)
    {
        var command = runner.Root.AddCommand(
            "join", "Join a remote seed. To get the join command, run `Seed token create --role dashboard` on the seed");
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
            Description = "Join token from `Seed token create --role dashboard`",
            Required = true,
        };
        command.Add(seed, token);
        command.AddOption(
            "--name",
            "monitor.name",
            "NAME",
            "Certificate name shown on the seed [default: USER-HOSTNAME]",
            OptionValidators.ValidateNodeName);
        command.SetHandler(run =>
        {
            HostPort.TryParse(run.Arguments.GetValue(seed)!, SeedAddressResolver.DefaultPort, out var seedAddress, out _);
            return JoinToken.TryParse(run.Arguments.GetValue(token)!, out var joinToken, out var error)
                ? JoinAsync(run, seedAddress, joinToken)
                : throw new UsageError(error);
        });
    }

    private static async Task<int> JoinAsync(CommandInvocation run, HostPort seed, JoinToken token)
    {
        var context = run.Context;
        var dataFolder = new DataFolder(run.Settings.GetString("monitor.data"));
        if (Directory.Exists(dataFolder.CaDirectory) || File.Exists(dataFolder.SeedCertificate.Certificate))
        {
            throw new UserError(
                $"{dataFolder.Path} is a seed data directory and does not require a token; run `Tui {dataFolder.CommandLineOption}`. "
                    + $"To join "
                    + "another seed, specify a different directory with --data");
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
        FileModes.WriteAtomically(
            SeedAddressResolver.GetJoinedFilePath(dataFolder), Encoding.UTF8.GetBytes($"{seed}\n"), FileModes.GroupFile);
        context.WriteError(
            $"joined as {name} ({ControlCharEscaper.Escape(enrollment.Role)}) and saved the key and certificate in "
                + $"{dataFolder.DashboardDirectory}. To connect, run `Tui` "
                + "with the same --data directory");
        return ExitCodes.Success;
    }
}
