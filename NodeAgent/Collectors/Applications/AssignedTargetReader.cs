using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>
/// Parses a scrape target from a seed, which must not refer to the node's files, environment variables or sockets. The seed uses the same
/// parser to validate changes.
/// </summary>
internal static class AssignedTargetReader
{
    public static readonly ImmutableArray<string> SecretKeys = ["password", "token"];

    /// <summary>An allowlist, so that a key that is added for agent.conf does not become available to seeds by accident.</summary>
    public static readonly ImmutableArray<string> AllowedKeys =
        ["prometheus", "interval", "timeout", "keep", "keep-labels", "max-series", "histograms", "tls-skip-verify", "user", .. SecretKeys];

    /// <exception cref="HoconException">The target is invalid or not allowed.</exception>
    public static ApplicationTarget Read(string name, HoconObject body)
    {
        var block = new ConfigBlock(body, $"applications.{name}");
        if (!NodeName.IsValid(name))
        {
            throw block.CreateInvalidNameError(NodeName.ExpectedFormat);
        }

        if (block.Keys.FirstOrDefault(key => !AllowedKeys.Contains(key)) is { } unsupported)
        {
            var hint = SpellingSuggester.FormatHint(unsupported, AllowedKeys);
            if (hint.Length == 0)
            {
                hint = "; certificate files and types other than prometheus can be set only in the node's agent.conf";
            }

            throw block.CreateError(unsupported, $"is not a setting of a scrape target{hint}");
        }

        foreach (var key in SecretKeys)
        {
            if (block.GetOptionalString(key) is { } text && Secret.HasReferencePrefix(text))
            {
                throw block.CreateError(key, "must be the secret itself; file: and env: are allowed only in the node's agent.conf");
            }
        }

        if (block.GetOptionalString("token") is { } token && token.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            throw block.CreateError("token", "must be a single line of printable ASCII characters");
        }

        return ApplicationSettings.ReadTarget(name, block, [PrometheusReader.Type]);
    }
}
