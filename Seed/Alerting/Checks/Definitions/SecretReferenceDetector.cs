using System.Collections.Frozen;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Alerting.Checks.Definitions;

/// <summary>Rejects the <c>env:</c> and <c>file:</c> references of receivers in a check, which would send them to its server.</summary>
internal static partial class SecretReferenceDetector
{
    private static readonly FrozenSet<string> Keys =
    [
        .. CheckCatalog.Types.SelectMany(type => type.Settings).Where(field => field.IsSecret).Select(field => field.RootKey),
        .. CheckCatalog.Types.Where(type => type.Syntax == TargetSyntax.Url).Select(type => type.Key),
        "user",
    ];

    /// <exception cref="HoconException">A value is or contains a reference.</exception>
    public static void Reject(string name, HoconObject check)
    {
        foreach (var (path, value) in check.GetDescendants())
        {
            if (Keys.Contains(path[0]) && value is HoconScalar { Text: var text }
                && (Secret.HasReferencePrefix(text) || EmbeddedReferenceRegex().IsMatch(text)))
            {
                const string Detail = "must be the secret itself, because checks do not resolve env: and file:; in a file, use ${NAME}";
                throw new HoconException(value.Origin, $"{HoconPath.Render([name, .. path])} {Detail}") { Detail = Detail };
            }
        }
    }

    /// <summary>Matches <c>Bearer env:TOKEN</c> and <c>?key=file:/run/key</c>, but not the tag <c>env:prod</c> or a file URL.</summary>
    [GeneratedRegex("[ =](env:[A-Z_][A-Z0-9_]*($|&)|file:/[^/])")]
    private static partial Regex EmbeddedReferenceRegex();
}
