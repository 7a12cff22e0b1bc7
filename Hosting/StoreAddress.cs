using System.Data.Common;
using System.Net;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Turns the address of a PostgreSQL database into a connection string of Npgsql. The form is that of libpq:
/// https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING-URIS
/// </summary>
public static partial class StoreAddress
{
    private const string Form = "postgres://HOST:PORT/DATABASE, with USER:PASSWORD and an at sign before the host; "
        + "percent-encode special characters in USER and PASSWORD";

    private const string Target = "Target Session Attributes";

    private static readonly Dictionary<string, Parameter> s_parameters = new(StringComparer.Ordinal)
    {
        ["host"] = new("Host"),
        ["port"] = Number("Port", 1, 65535),
        ["user"] = new("Username"),
        ["password"] = new("Password"),
        ["dbname"] = new("Database"),
        ["sslmode"] = Word("SSL Mode", "disable", "allow", "prefer", "require", "verify-ca", "verify-full"),
        ["sslrootcert"] = new("Root Certificate"),
        ["sslcert"] = new("SSL Certificate"),
        ["sslkey"] = new("SSL Key"),
        ["channel_binding"] = Word("Channel Binding", "disable", "prefer", "require"),
        ["application_name"] = new("Application Name"),
        ["search_path"] = new("Search Path"),
        ["connect_timeout"] = Number("Timeout", 0, 1024),
        ["target_session_attrs"] = Word(Target, "any", "read-write", "primary"),
    };

    /// <param name="store">Like <c>postgres://user:password@host:5432/database?sslmode=require</c>.</param>
    /// <param name="mustBe">What is expected instead, if the result is null.</param>
    public static string? Read(string store, out string mustBe)
    {
        mustBe = Form;
        if (Parts(store) is not { } given)
        {
            return null;
        }

        // A server takes 100 connections by default, for all seeds.
        var connection = new DbConnectionStringBuilder { ["Maximum Pool Size"] = 20 };
        foreach (var (name, text) in given)
        {
            if (!s_parameters.TryGetValue(name, out var parameter))
            {
                mustBe = $"an address with no parameters but {string.Join(", ", s_parameters.Keys)}";
                return null;
            }

            if (text.Length > 0)
            {
                if (parameter.Read(text) is not { } value)
                {
                    mustBe = $"an address whose {name} is {parameter.Allowed}";
                    return null;
                }

                connection[parameter.Key] = value;
            }
        }

        if (!connection.TryGetValue("Host", out var hosts))
        {
            return null;
        }

        // With this mode libpq checks the certificate if an authority is named; Npgsql never does.
        if (connection.ContainsKey("Root Certificate") && connection.TryGetValue("SSL Mode", out var mode)
            && "require".Equals((string)mode, StringComparison.OrdinalIgnoreCase))
        {
            connection["SSL Mode"] = "verifyca";
        }

        // A seed has no use for a standby. Npgsql refuses this key with a single host.
        connection[Target] = ((string)hosts).Contains(',', StringComparison.Ordinal) ? "read-write" : null;
        return connection.ConnectionString;
    }

    /// <returns>All parts as parameters; null: it is no such address.</returns>
    private static List<(string Name, string Value)>? Parts(string store)
    {
        // Uri knows only one host.
        var several = SeveralHosts().Match(store).Groups["hosts"];
        var single = several.Success ? store.Remove(several.Index, several.Length).Insert(several.Index, "host") : store;
        if (!Uri.TryCreate(single, UriKind.Absolute, out var url)
            || url.Scheme is not ("postgres" or "postgresql")
            || url.Fragment.Length > 0
            || url.AbsolutePath.Contains('@', StringComparison.Ordinal) // a slash in the password: errors would show it as the port
            || (several.Success && !several.Value.Split(',').All(host => HostPort.TryParse(host, 5432, out _, out _))))
        {
            return null;
        }

        var user = url.UserInfo.Split(':', 2);
        return
        [
            ("host", several.Success ? several.Value : url.IdnHost),
            ("port", url.Port > 0 ? url.Port.ToString(CultureInfo.InvariantCulture) : ""),
            ("user", Uri.UnescapeDataString(user[0])),
            ("password", Uri.UnescapeDataString(user.ElementAtOrDefault(1) ?? "")),
            ("dbname", Uri.UnescapeDataString(url.AbsolutePath.TrimStart('/'))),
            .. url.Query
                .TrimStart('?')
                .Split('&', StringSplitOptions.RemoveEmptyEntries)
                .Select(p => p.Split('=', 2))
                .Select(p => (p[0], WebUtility.UrlDecode(p.ElementAtOrDefault(1) ?? ""))),
        ];
    }

    private static Parameter Number(string key, int least, int most) => new(key, $"a number from {least} to {most}")
    {
        Read = text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) && n >= least && n <= most
            ? text
            : null,
    };

    // Npgsql writes these words without a hyphen.
    private static Parameter Word(string key, params string[] words) => new(key, "one of " + string.Join(", ", words))
    {
        Read = text => words.Contains(text, StringComparer.OrdinalIgnoreCase) ? text.Replace("-", "", StringComparison.Ordinal) : null,
    };

    [GeneratedRegex(@"^\w+://([^@/?]*@)?(?<hosts>[^@/?,]*,[^@/?]*)([/?]|$)")]
    private static partial Regex SeveralHosts();

    /// <param name="Key">Npgsql's name for it.</param>
    private sealed record Parameter(string Key, string Allowed = "")
    {
        /// <summary>The value for Npgsql; null: it is not allowed.</summary>
        public Func<string, string?> Read { get; init; } = text => text;
    }
}
