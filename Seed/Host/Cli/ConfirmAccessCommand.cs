using System.CommandLine;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>Implements <c>clustermonitor user confirm</c>, which ends the <see cref="UnconfirmedAccess"/> after a restore.</summary>
internal static class ConfirmAccessCommand
{
    public static void AddTo(ProgramCommand user)
    {
        var confirm = user.AddCommand(
            "confirm", "Review the users and tokens from a restored backup, and give them access again", SeedLookup.Local);
        var revoke = new Option<string[]>("--revoke")
        {
            Description = "Delete this user, token or link instead of confirming it. Can be repeated",
            HelpName = "NAME",
        };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation" };
        confirm.Command.Add(revoke);
        confirm.Command.Add(yes);
        confirm.SetHandler(run => RunAsync(run, run.Arguments.GetValue(revoke) ?? [], run.Arguments.GetValue(yes)));
    }

    private static async Task<int> RunAsync(CommandInvocation run, string[] revokedNames, bool isConfirmed)
    {
        run.EnsureLocalSeed();
        var folder = run.GetDataFolder();
        var unconfirmed = UnconfirmedAccess.Read(folder);
        if (unconfirmed.IsEmpty && revokedNames.Length == 0)
        {
            return await run.PrintAsync("No restored users or tokens are waiting for confirmation").ConfigureAwait(false);
        }

        var accounts = run.OpenAccounts();
        var enrollment = run.OpenEnrollmentStore();
        var now = run.Context.Time.GetUtcNow();
        var rows = GetRows(accounts.GetSnapshot(accounts.Store.Refresh())).Concat(GetRows(enrollment.Read(), now))
            .Where(row => unconfirmed.Contains(row.Id))
            .ToList();
        if (revokedNames.Except(rows.Select(row => row.Name), StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
        {
            throw new UserError(
                $"{ControlCharEscaper.Escape(unknown)} is not waiting for confirmation; run the command without --revoke to see the list");
        }

        var revoked = rows.FindAll(row => revokedNames.Contains(row.Name, StringComparer.OrdinalIgnoreCase));
        run.Output.WriteTable(
            [Value("NAME"), Value("TYPE"), Value("ROLE"), Value("ACTION")],
            [.. rows.Select(row => new[] { row.Name, row.Type, row.Role, revoked.Contains(row) ? "revoke" : "confirm" })]);
        if (!isConfirmed)
        {
            AskForConfirmation(run);
        }

        var author = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault);
        accounts.Update(author, _ => revoked.SelectMany(row => row.Deletions));
        await enrollment.UpdateAsync(registry => (revoked.Aggregate(registry, (current, row) => row.Revoke(current)), true))
            .ConfigureAwait(false);
        var summary = $"{rows.Count - revoked.Count} confirmed, {revoked.Count} revoked";
        var revokedList = string.Concat(revoked.Select(row => $"; revoked {row.Type} {row.Name}"));
        run.Audit(new AuditEvent("access.confirm", "", summary + revokedList) { IsAdminOnly = true });

        // A running seed must have read the deletions before it lifts the suspension.
        await WaitForRunningSeedAsync(run, ConfigRefreshService.PollInterval).ConfigureAwait(false);
        UnconfirmedAccess.None.Save(folder);
        await WaitForRunningSeedAsync(run, UnconfirmedAccessService.PollInterval).ConfigureAwait(false);
        return await run.PrintAsync($"Restored access: {summary}").ConfigureAwait(false);
    }

    private static void AskForConfirmation(CommandInvocation run)
    {
        const string RevokeHint = "add --revoke NAME for each one that was revoked after the backup";
        if (!run.Context.Terminals.IsInputTerminal)
        {
            throw new UsageError($"add --yes to confirm this list, and {RevokeHint}");
        }

        run.Context.Error.Write("Apply this list? [y/N] ");
        if (run.Context.ReadLine(false)?.Trim().ToLowerInvariant() is not ("y" or "yes"))
        {
            throw new UserError($"canceled; {RevokeHint}");
        }
    }

    private static Task WaitForRunningSeedAsync(CommandInvocation run, TimeSpan pollInterval) =>
        new WebUrlFile(run.GetDataFolder()).Read() is null ? Task.CompletedTask : Task.Delay(2 * pollInterval, run.Context.Time);

    private static IEnumerable<Row> GetRows(AccountSnapshot accounts) =>
    [
        .. accounts.Users.Values.Select(user => new Row(user.Id, user.Name, "user", user.Rights.Role.Name, accounts.GetDeletions(user))),
        .. accounts.Tokens.Values.Select(token => new Row(token.Hash, token.Key, "token", token.Rights.Role.Name, token.ToDeletions())),
        .. accounts.Invitations.Values.OfType<GuestInvitation>().Select(
            link => new Row(link.Hash, link.Name, "guest link", link.Rights.Role.Name, [link.ToDeletion(), Revocation.Create(link.Hash)])),
        .. accounts.WallLinks.Values.Select(link => new Row(
            link.Hash, link.Name, "wall link", "-", [new ConfigChange(WallLink.Kind, link.Name, null), Revocation.Create(link.Hash)])),
    ];

    private static IEnumerable<Row> GetRows(EnrollmentRegistry registry, DateTimeOffset now) =>
    [
        .. from login in RestoredCredentials.GetLogins(registry, now)
        select new Row(login.GetFirstSerial(), login.Name, "login", PeerRoles.GetDisplayName(login.Role), [])
        {
            Revoke = current => current.RevokeCertificates(login.Serial, now).Document,
        },
        .. from token in RestoredCredentials.GetTokens(registry, now)
        select new Row(token.Id, token.Id, "join token", PeerRoles.GetDisplayName(token.Role), [])
        {
            Revoke = current => current.RevokeToken(token.Id, now).Document,
        },
    ];

    private sealed record Row(string Id, string Name, string Type, string Role, IEnumerable<ConfigChange> Deletions)
    {
        public Func<EnrollmentRegistry, EnrollmentRegistry> Revoke { get; init; } = registry => registry;
    }
}
