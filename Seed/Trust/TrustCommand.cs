using System.CommandLine;
using ClusterMonitor.Seed.Trust.Enrolment;

namespace ClusterMonitor.Seed.Trust;

/// <summary><c>Seed token</c> and <c>Seed cert</c>: they work on the data folder; a running seed sees it within a second.</summary>
internal static class TrustCommand
{
    private const string TimeFormat = "yyyy-MM-dd HH:mm:ss'Z'";

    public static void AddTo(ProgramCommand root)
    {
        var token = root.Verb("token", "Tokens by which machines and people join");
        AddCreate(token.Verb("create", "Makes a token and prints the line to paste on the other machine"));
        token.Verb("list", "Lists tokens").OnRun(ListTokens);
        AddRevoke(
            token.Verb("revoke", "Withdraws a token: nobody can join with it"),
            "ID",
            "Id of the token, as Seed token list shows it",
            RevokeToken);
        var cert = root.Verb("cert", "Certificates of machines and people that joined");
        cert.Verb("list", "Lists certificates").OnRun(ListCertificates);
        AddRevoke(
            cert.Verb("revoke", "Revokes a certificate, at once"),
            "NAME|SERIAL",
            "Name or serial number, as Seed cert list shows it",
            RevokeCertificate);
    }

    private static void AddCreate(ProgramCommand verb)
    {
        var role = new Option<string>("--role")
        {
            HelpName = "ROLE",
            Description = "agent, dashboard, operator or seed",
            DefaultValueFactory = _ => PeerRoles.Agent,
        }.Checked(text => PeerRoles.All.Contains(text) ? null : "must be agent, dashboard, operator or seed");
        var ttl = new Option<string>("--ttl")
        {
            HelpName = "TIME",
            Description = "Lifetime: 10m, 1h, 7d",
            DefaultValueFactory = _ => "1h",
        }.Checked(OptionChecks.Duration);
        var uses = new Option<int>("--uses") { HelpName = "N", Description = "Number of uses", DefaultValueFactory = _ => 1 }
            .Checked(text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) && n >= 1
                ? null
                : "must be a number of at least 1");
        var pattern = new Option<string>("--name")
        {
            HelpName = "PATTERN",
            Description = "Names that it allows: * matches any letters, ? one",
            DefaultValueFactory = _ => "*",
        };
        verb.Add(role, ttl, uses, pattern);
        verb.OnRun(run =>
        {
            HoconUnits.TryDuration(run.Arguments.GetValue(ttl)!, out var time);
            return CreateAsync(run, run.Arguments.GetValue(role)!, time, run.Arguments.GetValue(uses), run.Arguments.GetValue(pattern)!);
        });
    }

    private static void AddRevoke(ProgramCommand verb, string name, string description, Func<ProgramRun, string, Task<int>> revoke)
    {
        var which = new Argument<string>(name) { Description = description };
        verb.Command.Add(which);
        verb.OnRun(run => revoke(run, run.Arguments.GetValue(which)!));
    }

    private static async Task<int> CreateAsync(ProgramRun run, string role, TimeSpan ttl, int uses, string pattern)
    {
        var context = run.Context;
        var line = await JoinLine.MakeAsync(
            run.Folder(), run.Settings, context.Time, new TokenRequest(role, pattern, uses, ttl), context.Complain).ConfigureAwait(false);
        await context.Out.WriteLineAsync(line).ConfigureAwait(false);
        return ExitCodes.Done;
    }

    private static async Task<int> ListTokens(ProgramRun run)
    {
        var now = run.Context.Time.GetUtcNow();
        var rows = Store(run).Read().Tokens.Values.OrderBy(t => t.Created).Select(t => new[]
        {
            t.Id,
            t.Role,
            t switch
            {
                { Revoked: not null } => "revoked",
                _ when now >= t.Expires => "expired",
                _ when t.Used >= t.Uses => "used up",
                _ => "open",
            },
            $"{t.Used}/{t.Uses}",
            t.Pattern,
            Text(t.Expires),
        });
        await WriteAsync(run, ["TOKEN", "ROLE", "STATE", "USED", "NAMES", "EXPIRES"], rows).ConfigureAwait(false);
        return ExitCodes.Done;
    }

    private static async Task<int> ListCertificates(ProgramRun run)
    {
        var now = run.Context.Time.GetUtcNow();
        var rows = Store(run).Read().Certificates.Values.OrderBy(c => c.Name, StringComparer.Ordinal).ThenBy(c => c.Issued)
            .Select(c => new[]
            {
                c.Name,
                c.Role,
                c.Revoked is not null ? "revoked" : now >= c.Expires ? "expired" : "valid",
                Text(c.Expires),
                c.Token.Length > 0 ? c.Token : "this machine",
                c.Serial,
            });
        await WriteAsync(run, ["NAME", "ROLE", "STATE", "EXPIRES", "BY", "SERIAL"], rows).ConfigureAwait(false);
        return ExitCodes.Done;
    }

    private static async Task<int> RevokeToken(ProgramRun run, string id)
    {
        var found = await Store(run).UpdateAsync(book => book.RevokeToken(id, run.Context.Time.GetUtcNow())).ConfigureAwait(false);
        if (!found)
        {
            throw new UserError($"there is no token {id}; see Seed token list");
        }

        await run.Context.Out.WriteLineAsync($"token {id} is withdrawn; machines that joined with it stay (see Seed cert list)")
            .ConfigureAwait(false);
        return ExitCodes.Done;
    }

    private static async Task<int> RevokeCertificate(ProgramRun run, string which)
    {
        var revoked = await Store(run).UpdateAsync(book => book.RevokeCertificates(which, run.Context.Time.GetUtcNow()))
            .ConfigureAwait(false);
        if (revoked.Count == 0)
        {
            throw new UserError($"there is no certificate in force of the name or serial number {which}; see Seed cert list");
        }

        foreach (var c in revoked)
        {
            var remark = c.Token.Length == 0 ? "; this machine's own programs get a new one when the seed restarts" : "";
            await run.Context.Out.WriteLineAsync($"revoked {c.Name} ({c.Role}, {c.Serial}){remark}").ConfigureAwait(false);
        }

        var folder = run.Folder();
        var isShared = File.Exists(folder.StoreMarker)
            || JoinSeedCommand.Remembered(folder, run.Settings).OptionalText(SeedStorage.StoreKey) is not null;
        if (isShared && revoked.Any(c => c.Role == PeerRoles.Seed))
        {
            await run.Context.Out.WriteLineAsync(
                $"A revoked seed still knows the database password: change it in PostgreSQL, and in {SeedStorage.StoreKey} of each "
                    + "remaining seed (DATA/seed/joined on a seed that joined)").ConfigureAwait(false);
        }

        return ExitCodes.Done;
    }

    private static async Task WriteAsync(ProgramRun run, string[] head, IEnumerable<string[]> rows)
    {
        var all = rows.Prepend(head).ToList();
        var widths = Enumerable.Range(0, head.Length).Select(i => all.Max(r => r[i].Length)).ToList();
        foreach (var row in all)
        {
            var cells = row.Select((cell, i) => i == row.Length - 1 ? cell : cell.PadRight(widths[i]));
            await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(string.Join("  ", cells))).ConfigureAwait(false);
        }
    }

    private static string Text(DateTimeOffset time) => time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private static EnrolmentStore Store(ProgramRun run) => new(run.Folder(), run.Context.Time);
}
