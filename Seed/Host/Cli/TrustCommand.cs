using System.CommandLine;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Tui.Commands.Access;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements <c>Seed token</c> and <c>Seed cert</c>. Both operate on the data directory, and a running seed applies changes within a
/// second.
/// </summary>
internal static class TrustCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var token = root.AddCommand("token", "Manage join tokens");
        ConfigureCreateCommand(token.AddCommand("create", "Create a join token and print the join command"));
        token.AddCommand("list", "List join tokens").SetHandler(ListTokensAsync);
        AccessCommands.AddWithArgument(
            token.AddCommand("revoke", "Revoke a join token"),
            "ID",
            "Token ID, as shown by `clustermonitor join-token list`",
            RevokeTokenAsync);
        var cert = root.AddCommand("cert", "Manage issued certificates");
        cert.AddCommand("list", "List certificates").SetHandler(ListCertificatesAsync);
        AccessCommands.AddWithArgument(
            cert.AddCommand("revoke", "Revoke a certificate immediately"),
            "NAME|SERIAL",
            "Name or serial number, as shown by `clustermonitor cert list`",
            RevokeCertificateAsync);
    }

    private static void ConfigureCreateCommand(ProgramCommand command)
    {
        var role = new Option<string>("--role")
        {
            HelpName = "ROLE",
            Description = "Role to grant: agent, dashboard, operator or seed",
            DefaultValueFactory = _ => PeerRoles.Agent,
        }.WithValidator(text => PeerRoles.All.Contains(text) ? null : "must be agent, dashboard, operator or seed");
        command.Add(role);
        var options = new JoinTokenOptions(command, "--ttl");
        command.SetHandler(run =>
        {
            var request = options.CreateRequest(run, run.Arguments.GetRequiredValue(role));
            return CreateAsync(run, request.Role, TimeSpan.FromMilliseconds(request.ForMs), request.Uses, request.Names);
        });
    }

    private static async Task<int> CreateAsync(CommandInvocation run, string role, TimeSpan ttl, int uses, string pattern)
    {
        var context = run.Context;
        var (command, _, warning) = await JoinCommandFactory.CreateAsync(
            run.GetDataFolder(),
            run.Settings,
            OpenEnrollmentStore(run),
            new ClockMonitor(context.Time),
            new TokenRequest(role, pattern, uses, ttl),
            context.WriteError)
            .ConfigureAwait(false);
        if (warning is not null)
        {
            context.WriteError(warning);
        }

        await context.Out.WriteLineAsync(command.FormatForProgram()).ConfigureAwait(false);
        run.Audit(
            new AuditEvent(
                "join-token.create", role, $"for {Durations.Format((long)ttl.TotalMilliseconds)}, names {pattern}, uses {uses}"));
        return ExitCodes.Success;
    }

    private static async Task<int> ListTokensAsync(CommandInvocation run)
    {
        var rows = OpenManager(run).ListTokens().Items.Select(JoinTokenInfoDto.From).Select(EnrollmentCommands.FormatRow);
        run.Output.WriteTable(EnrollmentCommands.TokenColumns, rows, EnrollmentCommands.NoTokensText);
        return ExitCodes.Success;
    }

    private static async Task<int> ListCertificatesAsync(CommandInvocation run)
    {
        var rows = OpenManager(run).ListCertificates().Items.Select(CertificateInfoDto.From).Select(EnrollmentCommands.FormatRow);
        run.Output.WriteTable(EnrollmentCommands.CertificateColumns, rows, EnrollmentCommands.NoCertificatesText);
        return ExitCodes.Success;
    }

    private static async Task<int> RevokeTokenAsync(CommandInvocation run, string id)
    {
        var message = await OpenManager(run).RevokeTokenAsync(id).ConfigureAwait(false);
        run.Audit(new AuditEvent("join-token.revoke", id));
        return await run.PrintAsync(message).ConfigureAwait(false);
    }

    private static async Task<int> RevokeCertificateAsync(CommandInvocation run, string nameOrSerial)
    {
        var manager = OpenManager(run);
        var revoked = await manager.RevokeCertificatesAsync(nameOrSerial).ConfigureAwait(false);
        foreach (var line in manager.DescribeRevocation(revoked))
        {
            await run.PrintAsync(line).ConfigureAwait(false);
        }

        foreach (var c in revoked)
        {
            run.Audit(new AuditEvent("certificate.revoke", c.Name, $"role {c.Role}, serial {c.Serial}")
            {
                Node = c.Role == PeerRoles.Agent ? c.Name : "",
            });
        }

        return ExitCodes.Success;
    }

    private static EnrollmentManager OpenManager(CommandInvocation run) => new(
        run.GetDataFolder(),
        JoinSeedCommand.ApplySavedSettings(run.GetDataFolder(), run.Settings),
        OpenEnrollmentStore(run),
        run.Context.Time);

    /// <summary>Uses the saved state of the seed's clock, so that a system clock that is ahead cannot prune valid entries.</summary>
    public static EnrollmentStore OpenEnrollmentStore(CommandInvocation run) =>
        new(run.GetDataFolder(), ClockFile.Load(run.GetDataFolder(), run.Context.Time));
}
