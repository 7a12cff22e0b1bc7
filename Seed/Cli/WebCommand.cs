using System.CommandLine;
using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed.Cli;

/// <summary>
/// Implements <c>Seed web</c>, which manages web UI access. Changes are written to the data directory and apply to a running seed
/// immediately.
/// </summary>
internal static class WebCommand
{
    private static readonly string[] UrlKeys = ["monitor.seed.web.address", "monitor.seed.web.port", "monitor.seed.web.certificate"];

    public static void AddTo(ProgramCommand root)
    {
        var web = root.AddCommand("web", "Manage web UI access and status page incidents");
        ConfigureCredentialCommand(web.AddCommand("invite", "Create a single-use sign-in link"), isApiToken: false);
        ConfigureCredentialCommand(web.AddCommand("token", "Create an API token for use as Authorization: Bearer TOKEN"), isApiToken: true);
        web.AddCommand("list", "List users and API tokens").SetHandler(ListAsync);
        var revoke = web.AddCommand("revoke", "Revoke a user or API token immediately");
        var name = new Argument<string>("NAME") { Description = "Name, as shown by `Seed web list`" };
        revoke.Add(name);
        revoke.SetHandler(run => RevokeAsync(run, run.Arguments.GetValue(name)!));
        IncidentCommand.AddTo(web);
    }

    private static void ConfigureCredentialCommand(ProgramCommand command, bool isApiToken)
    {
        var name = new Argument<string>("NAME") { Description = "Name of the user or API client, shown in events" };
        var role = new Option<string>("--role")
        {
            HelpName = "ROLE",
            Description = "viewer or operator; operators can also acknowledge alerts, create silences and start maintenance",
            DefaultValueFactory = _ => "viewer",
        }.WithValidator(text => text is "viewer" or "operator" ? null : "must be viewer or operator");
        var lifetimeOption = new Option<string>("--for")
        {
            HelpName = "TIME",
            Description = "Lifetime, for example 12h or 30d",
            DefaultValueFactory = _ => "30d",
        }.WithValidator(OptionValidators.ValidateLifetime);
        command.Add(name, role, lifetimeOption);
        command.SetHandler(async run =>
        {
            var userName = run.Arguments.GetValue(name)!.Trim();
            if (userName.Length is 0 or > 64 || userName.Any(char.IsControl))
            {
                throw new UserError($"invalid user name \"{ControlCharEscaper.Escape(userName)}\": must be 1 to 64 printable characters");
            }

            HoconUnits.TryDuration(run.Arguments.GetValue(lifetimeOption)!, out var lifetime);
            var secret = WebUsers.GenerateSecret();
            var user = new WebUser(
                userName,
                run.Arguments.GetValue(role) == "operator",
                isApiToken ? "" : WebUsers.Hash(secret),
                isApiToken ? WebUsers.Hash(secret) : "",
                run.Context.Time.GetUtcNow() + lifetime);
            var store = OpenUserStore(run);
            var output = isApiToken ? secret : $"{GetBaseUrl(run)}signin?k={secret}";
            store.Add(user);
            await run.Context.Out.WriteLineAsync(output).ConfigureAwait(false);
            if (isApiToken)
            {
                var expiresAt = $"{user.Until.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z";
                await run.Context.Error.WriteLineAsync($"API token for {ControlCharEscaper.Escape(userName)} expires at {expiresAt}")
                    .ConfigureAwait(false);
            }

            return ExitCodes.Success;
        });
    }

    /// <summary>Returns the web UI URL. Explicit settings take precedence over the running seed, and defaults apply last.</summary>
    private static string GetBaseUrl(CommandInvocation run)
    {
        var url = WebSettings.GetBaseUrl(run.Settings);
        if (run.Settings.GetBoolean("monitor.seed.web.enabled") && (url is null || UrlKeys.All(run.Settings.IsDefault)))
        {
            url = new WebUrlFile(run.GetDataFolder()).Read() ?? url;
        }

        return url ?? throw new UserError(
            "cannot determine the web UI URL: monitor.seed.web.enabled must be on, and the seed must be running if "
                + "monitor.seed.web.port is 0");
    }

    private static async Task<int> ListAsync(CommandInvocation run)
    {
        foreach (var user in OpenUserStore(run).Read().Prune(run.Context.Time.GetUtcNow()).Guests)
        {
            var state = user.Session.Length > 0 ? "signed in" : "invited";
            await run.PrintAsync($"{user.Name}  {user.Role}  {state}  until {user.Until.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z")
                .ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }

    private static async Task<int> RevokeAsync(CommandInvocation run, string name)
    {
        if (!OpenUserStore(run)
            .Update(users =>
                users.Remove(name) is var updated && updated.Guests.Length < users.Guests.Length ? (updated, true) : (users, false)))
        {
            throw new UserError($"user or API token {ControlCharEscaper.Escape(name)} not found; see `Seed web list`");
        }

        return await run.PrintAsync($"Revoked access for {name}").ConfigureAwait(false);
    }

    /// <exception cref="UserError">The directory is not a seed data directory.</exception>
    public static DataFolder GetSeedDataFolder(CommandInvocation run)
    {
        var folder = run.GetDataFolder();
        return Directory.Exists(folder.SeedDirectory)
            ? folder
            : throw new UserError(
                $"{folder.Path} is not a seed data directory; "
                    + $"specify --data (the service uses /var/lib/clustermonitor) or start the seed first");
    }

    private static WebUserStore OpenUserStore(CommandInvocation run) => new(GetSeedDataFolder(run), run.Context.Time);
}
