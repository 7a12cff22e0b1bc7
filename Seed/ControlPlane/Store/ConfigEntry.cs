using System.Text.Json.Serialization;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>A stored configuration entry, or the tombstone of a deleted one.</summary>
/// <param name="Revision">
/// Increases with every change and is at least the time of the change in Unix milliseconds, so revisions from different seeds are
/// comparable.
/// </param>
/// <param name="Body">The HOCON block, or null for a tombstone.</param>
/// <param name="ExpiresMs">
/// The time in Unix milliseconds after which the entry or tombstone is discarded, or 0 to keep it. Expiration leaves no tombstone, so an
/// update should not move this time earlier. Otherwise, a standby seed that missed the update would restore the previous revision.
/// </param>
internal sealed record ConfigEntry(string Kind, string Name, long Revision, string Author, long UpdatedMs, string? Body, long ExpiresMs)
{
    /// <summary>The prefix of the kinds that hold the state of push checks.</summary>
    public const string PushKindPrefix = "push-";

    /// <summary>Parses the body without includes or substitutions from the environment.</summary>
    /// <exception cref="HoconException">The body is not valid HOCON.</exception>
    public HoconObject ParseBody() => ImplicitDurations.AddUnits(ParseRawBody(), [Kind, Name]);

    /// <summary>Like <see cref="ParseBody"/>, but leaves durations without a unit as they are.</summary>
    public HoconObject ParseRawBody() => FormerKeys.Rename(HoconReader.Read(Body ?? "", $"{Kind}/{Name}"), [Kind, Name]);

    /// <summary>Returns no values for a corrupt entry, which the component that uses it reports.</summary>
    public List<MisleadingValue> FindDurationsWithoutUnit()
    {
        try
        {
            List<MisleadingValue> found = [];
            ImplicitDurations.AddUnits(ParseRawBody(), [Kind, Name], found);
            return found;
        }
        catch (HoconException)
        {
            return [];
        }
    }

    public bool IsExpired(long nowMs) => ExpiresMs != 0 && ExpiresMs <= nowMs;

    /// <summary>
    /// Returns true if this entry supersedes another version of it. The order is total, so all seeds choose the same version regardless of
    /// the order in which they receive them. If revisions are equal, a deletion wins.
    /// </summary>
    public bool Supersedes(ConfigEntry? other)
    {
        if (other is null)
        {
            return true;
        }

        var order = (Revision, Body is null, UpdatedMs, ExpiresMs)
            .CompareTo((other.Revision, other.Body is null, other.UpdatedMs, other.ExpiresMs));
        if (order == 0)
        {
            order = string.CompareOrdinal(Author, other.Author);
        }

        if (order == 0)
        {
            order = string.CompareOrdinal(Body, other.Body);
        }

        return order > 0;
    }
}

/// <param name="Body">The new HOCON block, or null to delete the entry.</param>
/// <param name="ExpiresMs">See <see cref="ConfigEntry.ExpiresMs"/>.</param>
internal sealed record ConfigChange(string Kind, string Name, string? Body, long ExpiresMs = 0);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ConfigEntry[]))]
internal sealed partial class ConfigEntryJsonContext : JsonSerializerContext;
