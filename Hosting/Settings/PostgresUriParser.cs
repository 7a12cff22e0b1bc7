using System.Data.Common;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.Settings;

/// <summary>
/// Converts a PostgreSQL connection URI to an Npgsql connection string. See
/// https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING-URIS for the URI format.
/// </summary>
public static partial class PostgresUriParser
{
    private const string ExpectedFormat =
        "a URL in the format postgres://HOST:PORT/DATABASE, optionally with USER:PASSWORD and \"@\" before the host; "
            + "percent-encode special characters in USER and PASSWORD";

    private const string TargetSessionAttributesKey = "Target Session Attributes";

    private static readonly Dictionary<string, Parameter> Parameters = new(StringComparer.Ordinal)
    {
        ["host"] = new("Host"),
        ["port"] = CreateIntegerParameter("Port", 1, 65535),
        ["user"] = new("Username"),
        ["password"] = new("Password"),
        ["dbname"] = new("Database"),
        ["sslmode"] = CreateChoiceParameter("SSL Mode", "disable", "allow", "prefer", "require", "verify-ca", "verify-full"),
        ["sslrootcert"] = new("Root Certificate"),
        ["sslcert"] = new("SSL Certificate"),
        ["sslkey"] = new("SSL Key"),
        ["channel_binding"] = CreateChoiceParameter("Channel Binding", "disable", "prefer", "require"),
        ["application_name"] = new("Application Name"),
        ["search_path"] = new("Search Path"),
        ["connect_timeout"] = CreateIntegerParameter("Timeout", 0, 1024),
        ["target_session_attrs"] = CreateChoiceParameter(TargetSessionAttributesKey, "any", "read-write", "primary"),
    };

    /// <summary>Returns the connection string, or null if the URI is invalid.</summary>
    /// <param name="storeUrl">A URI such as <c>postgres://user:password@host:5432/database?sslmode=require</c>.</param>
    /// <param name="expected">A description of the expected format, for use when the result is null.</param>
    public static string? ToConnectionString(string storeUrl, out string expected)
    {
        expected = ExpectedFormat;
        if (ParseParameters(storeUrl) is not { } parameters)
        {
            return null;
        }

        // By default, PostgreSQL accepts 100 connections, which all seeds must share.
        var connection = new DbConnectionStringBuilder { ["Maximum Pool Size"] = 20 };
        foreach (var (name, text) in parameters)
        {
            if (!Parameters.TryGetValue(name, out var parameter))
            {
                expected = $"a URL that uses only these parameters: {string.Join(", ", Parameters.Keys)}";
                return null;
            }

            if (text.Length > 0)
            {
                if (parameter.Convert(text) is not { } value)
                {
                    expected = $"a URL in which {name} is {parameter.AllowedValues}";
                    return null;
                }

                connection[parameter.Key] = value;
            }
        }

        if (!connection.TryGetValue("Host", out var hosts))
        {
            return null;
        }

        // With sslmode=require, libpq verifies the certificate if a root certificate is specified, but Npgsql does not.
        if (connection.ContainsKey("Root Certificate") && connection.TryGetValue("SSL Mode", out var mode)
            && "require".Equals((string)mode, StringComparison.OrdinalIgnoreCase))
        {
            connection["SSL Mode"] = "verifyca";
        }

        // A seed needs a writable server. Npgsql rejects this key when there is only one host.
        connection[TargetSessionAttributesKey] = ((string)hosts).Contains(',', StringComparison.Ordinal) ? "read-write" : null;
        return connection.ConnectionString;
    }

    /// <returns>The URI components as libpq parameters, or null if the URI is invalid.</returns>
    private static List<(string Name, string Value)>? ParseParameters(string storeUrl)
    {
        // System.Uri does not support multiple hosts.
        var hostList = MultipleHostsRegex().Match(storeUrl).Groups["hosts"];
        var singleHostUrl = hostList.Success ? storeUrl.Remove(hostList.Index, hostList.Length).Insert(hostList.Index, "host") : storeUrl;
        if (!Uri.TryCreate(singleHostUrl, UriKind.Absolute, out var url)
            || url.Scheme is not ("postgres" or "postgresql")
            || url.Fragment.Length > 0
            // With an unescaped slash, the password would be parsed as the port and leaked.
            || url.AbsolutePath.Contains('@', StringComparison.Ordinal)
            || (hostList.Success && !hostList.Value.Split(',').All(host => HostPort.TryParse(host, 5432, out _, out _))))
        {
            return null;
        }

        var userInfo = url.UserInfo.Split(':', 2);
        return
        [
            ("host", hostList.Success ? hostList.Value : url.IdnHost),
            ("port", url.Port > 0 ? url.Port.ToString(CultureInfo.InvariantCulture) : ""),
            ("user", Uri.UnescapeDataString(userInfo[0])),
            ("password", Uri.UnescapeDataString(userInfo.ElementAtOrDefault(1) ?? "")),
            ("dbname", Uri.UnescapeDataString(url.AbsolutePath.TrimStart('/'))),
            .. url.Query
                .TrimStart('?')
                .Split('&', StringSplitOptions.RemoveEmptyEntries)
                .Select(p => p.Split('=', 2))
                .Select(p => (p[0], WebUtility.UrlDecode(p.ElementAtOrDefault(1) ?? ""))),
        ];
    }

    private static Parameter CreateIntegerParameter(string key, int min, int max) => new(key, $"an integer between {min} and {max}")
    {
        Convert = text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) && n >= min && n <= max
            ? text
            : null,
    };

    // Npgsql expects these values without hyphens.
    private static Parameter CreateChoiceParameter(string key, params string[] choices) => new(key, "one of " + string.Join(", ", choices))
    {
        Convert = text => choices.Contains(text, StringComparer.OrdinalIgnoreCase) ? text.Replace("-", "", StringComparison.Ordinal) : null,
    };

    [GeneratedRegex(@"^\w+://([^@/?]*@)?(?<hosts>[^@/?,]*,[^@/?]*)([/?]|$)")]
    private static partial Regex MultipleHostsRegex();

    /// <param name="Key">The Npgsql connection string keyword.</param>
    private sealed record Parameter(string Key, string AllowedValues = "")
    {
        /// <summary>Gets the function that converts a value for Npgsql, returning null if the value is invalid.</summary>
        public Func<string, string?> Convert { get; init; } = text => text;
    }
}
