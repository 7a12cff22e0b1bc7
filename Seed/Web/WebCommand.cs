using System.CommandLine;
using ClusterMonitor.Seed.Web.Public;

namespace ClusterMonitor.Seed.Web;

/// <summary><c>Seed web</c>: who may use the pages. It works on the data folder; a running seed sees it at once.</summary>
internal static class WebCommand
{
    public static void AddTo(ProgramCommand root)
    {
        var web = root.Verb("web", "Manages browser access and public incidents");
        AddInvite(web.Verb("invite", "Prints a link that signs one browser in"), isScript: false);
        AddInvite(web.Verb("token", "Prints a secret for a script: Authorization: Bearer SECRET"), isScript: true);
        web.Verb("list", "Lists people and scripts with access").OnRun(ListAsync);
        var revoke = web.Verb("revoke", "Signs a person or a script out, at once");
        var name = new Argument<string>("NAME") { Description = "Name, from Seed web list" };
        revoke.Add(name);
        revoke.OnRun(run => RevokeAsync(run, run.Arguments.GetValue(name)!));
        IncidentCommand.AddTo(web);
    }

    private static void AddInvite(ProgramCommand verb, bool isScript)
    {
        var name = new Argument<string>("NAME") { Description = "Name of the person or script, shown in events" };
        var role = new Option<string>("--role")
        {
            HelpName = "ROLE",
            Description = "viewer, or operator, who may also acknowledge, silence and announce maintenance",
            DefaultValueFactory = _ => "viewer",
        }.Checked(text => text is "viewer" or "operator" ? null : "must be viewer or operator");
        var length = new Option<string>("--for")
        {
            HelpName = "TIME",
            Description = "Lifetime: 12h, 30d",
            DefaultValueFactory = _ => "30d",
        }.Checked(OptionChecks.Duration);
        verb.Add(name, role, length);
        verb.OnRun(async run =>
        {
            var who = run.Arguments.GetValue(name)!.Trim();
            if (who.Length is 0 or > 64 || who.Any(char.IsControl))
            {
                throw new UserError($"\"{ControlCharEscaper.Escape(who)}\" can't name a guest: give 1 to 64 letters");
            }

            HoconUnits.TryDuration(run.Arguments.GetValue(length)!, out var lasts);
            var secret = WebUsers.NewSecret();
            var guest = new WebUser(
                who,
                run.Arguments.GetValue(role) == "operator",
                isScript ? "" : WebUsers.Hash(secret),
                isScript ? WebUsers.Hash(secret) : "",
                run.Context.Time.GetUtcNow() + lasts);
            Store(run).Add(guest);
            await run.Context.Out.WriteLineAsync(isScript ? secret : Link(run, secret)).ConfigureAwait(false);
            if (isScript)
            {
                var until = $"{guest.Until.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z";
                await run.Context.Error.WriteLineAsync($"{ControlCharEscaper.Escape(who)} may use it until {until}").ConfigureAwait(false);
            }

            return ExitCodes.Done;
        });
    }

    /// <summary>Where browsers find the pages; null: nowhere, or at a port that is chosen at the start.</summary>
    public static string? Address(MonitorSettings settings)
    {
        if (!settings.Flag("monitor.seed.web.enabled"))
        {
            return null;
        }

        var scheme = settings.OptionalText("monitor.seed.web.certificate") is null ? "http" : "https";
        return settings.OptionalText("monitor.seed.web.address") is { } address ? address.TrimEnd('/') + "/"
            : settings.Port("monitor.seed.web.port") is > 0 and var port
                ? string.Create(CultureInfo.InvariantCulture, $"{scheme}://localhost:{port}/")
            : null;
    }

    private static string Link(ProgramRun run, string secret) => Address(run.Settings) is { } address
        ? $"{address}signin?k={secret}"
        : throw new UserError("the pages have no address: monitor.seed.web.enabled must be on, and monitor.seed.web.port a port");

    private static async Task<int> ListAsync(ProgramRun run)
    {
        foreach (var guest in Store(run).Read().Prune(run.Context.Time.GetUtcNow()).Guests)
        {
            var state = guest.Session.Length > 0 ? "signed in" : "invited";
            await run.PrintAsync($"{guest.Name}  {guest.Role}  {state}  until {guest.Until.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z")
                .ConfigureAwait(false);
        }

        return ExitCodes.Done;
    }

    private static async Task<int> RevokeAsync(ProgramRun run, string name)
    {
        if (!Store(run)
            .Update(book => book.Remove(name) is var after && after.Guests.Length < book.Guests.Length ? (after, true) : (book, false)))
        {
            throw new UserError($"nobody is called {ControlCharEscaper.Escape(name)}; see Seed web list");
        }

        return await run.PrintAsync($"{name} is signed out").ConfigureAwait(false);
    }

    /// <exception cref="UserError">There is none.</exception>
    public static DataFolder Folder(ProgramRun run)
    {
        var folder = run.Folder();
        return Directory.Exists(folder.Seed)
            ? folder
            : throw new UserError(
                $"{folder.Path} is no seed's data folder: give --data (a service's is /var/lib/clustermonitor), or start the seed first");
    }

    private static WebUserStore Store(ProgramRun run) => new(Folder(run), run.Context.Time);
}
