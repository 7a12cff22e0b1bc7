using System.CommandLine;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Tui.Commands.Access;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements <c>Seed web</c>, which manages web UI access. Changes are written to the configuration store and apply to running seeds
/// without a restart.
/// </summary>
internal static class WebCommand
{
    private static readonly string[] UrlKeys = ["monitor.seed.web.address", "monitor.seed.web.port", "monitor.seed.web.certificate"];

    public static void AddTo(ProgramCommand root)
    {
        var web = root.AddCommand("web", "Manage web UI access and status page incidents");
        ConfigureInvite(web.AddCommand("invite", "Create a single-use link to sign in and set a password"));
        ConfigureToken(web.AddCommand("token", ApiTokenOptions.CommandDescription));
        web.AddCommand("list", "List users and API tokens").SetHandler(ListAsync);
        var revoke = web.AddCommand("revoke", "Revoke a user or API token immediately");
        var name = new Argument<string>("NAME") { Description = "Name of the user or API token" };
        revoke.Add(name);
        revoke.SetHandler(run => RevokeAsync(run, run.Arguments.GetValue(name)!));
        IncidentCommand.AddTo(web);
    }

    private static void ConfigureInvite(ProgramCommand command)
    {
        var options = new CredentialOptions(
            command,
            "viewer (default), operator or admin. Without --for, this also changes the role of an existing user",
            "Lifetime of the link, for example 12h (default: 30d). If specified, access also expires at that time");
        command.SetHandler(async run =>
        {
            var request = InvitationHandler.ToOptions(options.CreateInvitation(run));
            var accounts = OpenAccounts(run);
            var baseUrl = GetBaseUrl(run, new SharedSettings(run.LoadLocalSettings(), accounts.Store.Refresh()));
            var invitation = accounts.Invite(request, GetAuthor(run));
            var (secret, linkExpiresAt, name, rights, user, existingUser) = invitation;
            run.Audit(new AuditEvent("invitation.create", name, invitation.Describe()) { IsAdminOnly = true });
            await run.Context.Out.WriteLineAsync($"{baseUrl}signin?k={secret}").ConfigureAwait(false);
            if (user is null)
            {
                await PrintNoteAsync(
                    run,
                    $"This guest link signs in one browser with the {rights.Role.Name} role until {FormatTime(linkExpiresAt)}. "
                        + $"To reset the password of {name}, run `clustermonitor user invite {ShellQuoting.QuoteIfNeeded(name)} "
                        + $"--role {existingUser!.Rights.Role.Name}`")
                    .ConfigureAwait(false);
            }
            else if (existingUser is not null)
            {
                await PrintNoteAsync(run, $"This link signs in the existing user {user.Name} with the {user.Rights.Role.Name} role")
                    .ConfigureAwait(false);
            }

            if (user?.ExpiresAt is { } expiresAt)
            {
                await PrintNoteAsync(run, $"Access for {user.Name} expires at {FormatTime(expiresAt)}").ConfigureAwait(false);
            }

            return ExitCodes.Success;
        });
    }

    private static void ConfigureToken(ProgramCommand command)
    {
        var options = new ApiTokenOptions(command);
        command.SetHandler(async run =>
        {
            var name = options.GetName(run);
            var purpose = TokenPurpose.All.FirstOrDefault(p => p.Name == options.GetPurpose(run));
            var rights = new AccessRights(
                Role.All.FirstOrDefault(role => role.Name == options.GetRole(run)) ?? purpose?.MinRole ?? Role.Viewer,
                AccessRights.CreateScope([.. options.GetNodes(run)], [.. options.GetChecks(run)]),
                purpose);
            if (rights.Validate() is { } error)
            {
                throw new UsageError($"--role {error}");
            }

            var expiresAt = run.Context.Time.GetUtcNow() + (options.GetLifetime(run) ?? AccountStore.DefaultLifetime);
            var accounts = OpenAccounts(run);
            var secret = accounts.CreateToken(name, rights, expiresAt, GetAuthor(run));
            await run.Context.Out.WriteLineAsync(secret).ConfigureAwait(false);
            run.Audit(new AuditEvent("token.create", name, $"{rights.Describe()}, until {FormatTime(expiresAt)}") { IsAdminOnly = true });
            await PrintNoteAsync(run, $"API token for {name} expires at {FormatTime(expiresAt)}").ConfigureAwait(false);
            foreach (var other in accounts.Current.Tokens.Values.Where(token => token.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
                && token.Hash != Secrets.Hash(secret) && token.ExpiresAt > run.Context.Time.GetUtcNow()))
            {
                await PrintNoteAsync(
                    run,
                    $"Another token named {name} remains valid. "
                        + $"To delete it, run `clustermonitor token revoke {ShellQuoting.QuoteIfNeeded(other.Key)}`")
                    .ConfigureAwait(false);
            }

            return ExitCodes.Success;
        });
    }

    /// <summary>
    /// Returns the web UI URL. If no public address is configured, explicit settings take precedence over the URL of the running seed.
    /// </summary>
    private static string GetBaseUrl(CommandInvocation run, SharedSettings shared)
    {
        if (run.Settings.GetBoolean("monitor.seed.web.enabled") && run.Settings.GetOptionalString("monitor.seed.web.address") is null
            && shared.ExternalUrl.Length > 0)
        {
            // If each seed has its own address, use the address of the local seed.
            return new WebUrlFile(run.GetDataFolder()).Read() is { } own && shared.IsConfiguredAddress(own) ? own : shared.ExternalUrl;
        }

        var web = WebSettings.From(run.Settings, run.GetDataFolder(), run.Context.Time);
        var url = web?.GetBaseUrl(web.Port);
        if (web is not null && (url is null || UrlKeys.All(run.Settings.IsDefault)))
        {
            url = new WebUrlFile(run.GetDataFolder()).Read() ?? url;
        }

        return url ?? throw new UserError(
            "cannot determine the web UI URL: monitor.seed.web.enabled must be on, and the seed must be running if "
                + "monitor.seed.web.port is 0");
    }

    private static async Task<int> ListAsync(CommandInvocation run)
    {
        var accounts = OpenAccounts(run);
        var now = run.Context.Time.GetUtcNow();
        var rows = GetRows(accounts.GetSnapshot(accounts.Store.Refresh()), now)
            .Where(row => !(row.Until <= now))
            .OrderBy(row => row.Name, StringComparer.OrdinalIgnoreCase)
            .ThenBy(row => row.Until)
            .Select(row => new[]
            {
                row.Name,
                row.Rights.Role.Name,
                row.State,
                row.Until is { } time ? FormatTime(time) : "-",
                row.Entry,
                row.Rights.DescribeLimits() is { Length: > 0 } limits ? limits : "-",
            })
            .ToList();
        if (rows.Count > 0)
        {
            run.Output.WriteTable(
                [Value("NAME"), Value("ROLE"), Status("STATE"), Value("UNTIL", 2), Value("ENTRY", 3), Text("LIMITS", 1)], rows);
        }

        return ExitCodes.Success;
    }

    /// <summary>Returns one row per token and guest link, and one row per user and state (such as "signed in" or "invited").</summary>
    private static List<Row> GetRows(AccountSnapshot accounts, DateTimeOffset now)
    {
        List<Row> rows =
        [
            .. accounts.Tokens.Values.Select(t => new Row(t.Name, t.Rights, GetState(t), t.ExpiresAt, $"{ApiToken.Kind}/{t.Key}")),
            .. accounts.Invitations.Values.OfType<GuestInvitation>()
                .Select(i => new Row(i.Name, i.Rights, "invited (guest)", i.ExpiresAt, "-")),
        ];
        foreach (var user in accounts.Users.Values.Where(user => !user.IsExpired(now)))
        {
            var userRows = accounts.GetSessions(user, now).Select(session => (State: "signed in", session.ExpiresAt))
                .Concat(accounts.GetInvitations(user, now).Select(invitation => (State: "invited", invitation.ExpiresAt)))
                .GroupBy(row => row.State, row => user.ExpiresAt < row.ExpiresAt ? user.ExpiresAt : row.ExpiresAt, StringComparer.Ordinal)
                .Select(group => (State: group.Count() > 1 ? $"{group.Key} ({group.Count()})" : group.Key, Until: group.Max()))
                .DefaultIfEmpty((State: user.CanSignIn ? "signed out" : "needs an invitation", Until: user.ExpiresAt));
            rows.AddRange(userRows.Select(row => new Row(user.Name, user.Rights, row.State, row.Until, $"{User.Kind}/{user.Name}")));
        }

        return rows;
    }

    private static string GetState(ApiToken token) => token.Origin switch
    {
        ApiToken.GuestOrigin => "signed in (guest)",
        ApiToken.ImportOrigin => "signed in (imported)",
        _ => "API token",
    };

    private static async Task<int> RevokeAsync(CommandInvocation run, string name)
    {
        if (!OpenAccounts(run).Revoke(name, GetAuthor(run)))
        {
            throw new UserError(
                $"user or API token {ControlCharEscaper.Escape(name)} not found; "
                    + "see `clustermonitor user list` and `clustermonitor token list`");
        }

        run.Audit(new AuditEvent("access.revoke", name) { IsAdminOnly = true });

        // Wait for the running seed to poll the store so that the revocation has taken effect before the command reports success.
        if (new WebUrlFile(run.GetDataFolder()).Read() is not null)
        {
            await Task.Delay(2 * ConfigRefreshService.PollInterval, run.Context.Time).ConfigureAwait(false);
        }

        return await run.PrintAsync($"Revoked access for {name}").ConfigureAwait(false);
    }

    /// <exception cref="UserError">The directory is not a seed data directory.</exception>
    public static DataFolder GetSeedDataFolder(CommandInvocation run)
    {
        var folder = run.GetDataFolder();
        return PathProbe.DirectoryExists(folder.SeedDirectory)
            ? folder
            : throw new UserError(
                $"{folder.Path} is not a seed data directory; "
                    + $"specify --data (the service uses /var/lib/clustermonitor) or start the seed first");
    }

    public static AccountStore OpenAccounts(CommandInvocation run)
    {
        var folder = GetSeedDataFolder(run);
        var store = run.OpenConfigStore();
        WebJsonImporter.Import(folder, store, run.Context.Time);
        return new AccountStore(store, run.Context.Time, text => run.Context.Error.WriteLine(ControlCharEscaper.Escape(text)));
    }

    private static string GetAuthor(CommandInvocation run) => CurrentUser.GetName(run.Context.Environment.GetValueOrDefault);

    private static string FormatTime(DateTimeOffset time) => $"{time.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z";

    private static Task PrintNoteAsync(CommandInvocation run, string text) =>
        run.Context.Error.WriteLineAsync(ControlCharEscaper.Escape(text));

    private sealed record Row(string Name, AccessRights Rights, string State, DateTimeOffset? Until, string Entry);
}
