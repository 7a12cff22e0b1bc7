using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Redacts secrets in responses and restores them in requests, so that secrets are write-only.</summary>
internal static class ConfigSecrets
{
    /// <summary>The value returned in place of a secret. Sending this value in a request leaves the stored secret unchanged.</summary>
    public const string Placeholder = ConfigFields.SecretPlaceholder;

    /// <summary>Shorter secrets are removed from messages only if they are quoted, because they could match unrelated text.</summary>
    private const int MinUnquotedLength = 8;

    public static HoconObject Redact(IConfigKind kind, HoconObject body) => body.ReplaceScalars(
        (path, value) => IsSecret(kind, body, path, value) ? new HoconScalar(Placeholder, quoted: true, value.Origin) : value);

    /// <summary>Redacts the entry's secrets from an error or warning message.</summary>
    public static string Scrub(IConfigKind kind, HoconObject body, string message) => body.GetDescendants()
        .Where(field => field.Value is HoconScalar value && IsSecret(kind, body, field.Path, value))
        .Select(field => ((HoconScalar)field.Value).Text)
        .OrderByDescending(secret => secret.Length)
        .Aggregate(message, (text, secret) => secret.Length >= MinUnquotedLength
            ? text.Replace(secret, Placeholder, StringComparison.Ordinal)
            : text.Replace($"\"{secret}\"", $"\"{Placeholder}\"", StringComparison.Ordinal));

    /// <summary>Replaces each placeholder with the stored secret.</summary>
    /// <param name="stored">The current body of the entry, or null if the entry is new.</param>
    /// <exception cref="ConfigError">
    /// No secret is stored, or the change would expose the secret or send it to a different destination.
    /// </exception>
    public static HoconObject Restore(IConfigKind kind, HoconObject body, HoconObject? stored)
    {
        var restored = body.ReplaceScalars((path, value) => value.Text != Placeholder ? value
            : stored?.FindAt(path) is HoconScalar secret && IsSecret(kind, stored, path, secret) ? secret
            : throw CreateError(path, "the field has no stored secret"));
        foreach (var (path, _) in body.GetDescendants().Where(field => field.Value is HoconScalar { Text: Placeholder }))
        {
            if (FindChangedDestinationKey(kind, restored, stored!) is { } key)
            {
                throw CreateError(path, $"{key} has changed");
            }

            if (!IsSecret(kind, restored, path, (HoconScalar)restored.FindAt(path)!))
            {
                throw CreateError(path, "the field is no longer secret");
            }
        }

        return restored;
    }

    /// <summary>Returns the first key in <see cref="IConfigKind.DestinationKeys"/> whose value has changed, or null.</summary>
    public static string? FindChangedDestinationKey(IConfigKind kind, HoconObject body, HoconObject stored) =>
        kind.DestinationKeys.FirstOrDefault(key => FormatValue(body, key) != FormatValue(stored, key));

    /// <param name="key">A top-level key, or <c>BLOCK.NAME</c>, in which NAME is case-insensitive because it is a header name.</param>
    private static string? FormatValue(HoconObject body, string key) => key.Split('.') is [var block, var name]
        ? string.Concat(((body.Find([block]) as HoconObject)?.Fields ?? [])
            .Where(field => field.Key.Equals(name, StringComparison.OrdinalIgnoreCase))
            .Select(field => field.Value.ToHocon()))
        : body.Find([key])?.ToHocon();

    private static bool IsSecret(IConfigKind kind, HoconObject body, ImmutableArray<string> path, HoconScalar value) =>
        value is { IsNull: false, Text.Length: > 0 } && (kind.IsSecret(body, path) || HiddenLogin.In(value.Text) != value.Text);

    private static ConfigError CreateError(ImmutableArray<string> path, string reason) =>
        new(QueryRefusal.Unspecified, $"{HoconPath.Render(path)} cannot be {Placeholder} because {reason}; send the actual value")
        {
            Field = HoconPath.Render(path),
            Detail = $"must be entered again because {reason}",
        };
}
