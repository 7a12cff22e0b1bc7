using System.Runtime.CompilerServices;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>Specifies how the value of a metric behaves over time.</summary>
public enum MetricKind
{
    /// <summary>A value that can go up and down.</summary>
    Gauge,

    /// <summary>A cumulative value that only increases until its source restarts. Usually displayed as a rate.</summary>
    Counter,
}

/// <summary>
/// Describes one series by its OpenTelemetry metric name and attributes. All sources report integers or fixed-point decimals, so values are
/// stored losslessly as an integer times a power of ten.
/// </summary>
/// <param name="Name">The OpenTelemetry semantic convention name, such as <c>system.cpu.utilization</c>.</param>
/// <param name="Unit">The UCUM unit, such as <c>1</c>, <c>By</c>, <c>s</c>, <c>Cel</c> or <c>{packet}</c>.</param>
/// <param name="Kind">The metric type.</param>
/// <param name="Scale">The decimal exponent. The value is the stored integer × 10^<paramref name="Scale"/>.</param>
/// <param name="Attributes">The attributes, sorted by key.</param>
public sealed record MetricDescriptor(
    string Name,
    string Unit,
    MetricKind Kind,
    int Scale,
    ImmutableArray<KeyValuePair<string, string>> Attributes)
{
    /// <summary>Creates a descriptor with the attributes sorted by key.</summary>
    public static MetricDescriptor Of(
        string name, string unit, MetricKind kind, int scale, params ReadOnlySpan<(string Key, string Value)> attributes)
    {
        var sorted = attributes.ToArray()
            .OrderBy(a => a.Key, StringComparer.Ordinal)
            .Select(a => KeyValuePair.Create(a.Key, a.Value))
            .ToImmutableArray();
        return new MetricDescriptor(name, unit, kind, scale, sorted);
    }

    /// <summary>Converts a stored integer to a value in <see cref="Unit"/>. Returns NaN for <see cref="MetricValue.Missing"/>.</summary>
    public double ToDouble(long stored) => MetricValue.ToDouble(stored, Scale);

    /// <summary>Returns the value of an attribute, or null if the attribute is not present.</summary>
    public string? Attribute(string key)
    {
        foreach (var attribute in Attributes)
        {
            if (attribute.Key == key)
            {
                return attribute.Value;
            }
        }

        return null;
    }

    /// <inheritdoc/>
    public bool Equals(MetricDescriptor? other) =>
        other is not null && Name == other.Name && Unit == other.Unit && Kind == other.Kind && Scale == other.Scale
        && HasSameAttributes(other);

    /// <summary>Determines whether both descriptors have the same attribute keys and values.</summary>
    public bool HasSameAttributes(MetricDescriptor other)
    {
        if (Attributes.Length != other.Attributes.Length)
        {
            return false;
        }

        // KeyValuePair does not implement IEquatable, so SequenceEqual would box each pair and compare it by reflection.
        for (var i = 0; i < Attributes.Length; i++)
        {
            if (Attributes[i].Value != other.Attributes[i].Value || Attributes[i].Key != other.Attributes[i].Key)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the approximate memory usage in bytes, assuming that the name, unit and attribute keys are shared.</summary>
    public int EstimateBytes()
    {
        const int DescriptorBytes = 72;
        const int AttributeBytes = 40;
        var bytes = DescriptorBytes;
        foreach (var attribute in Attributes)
        {
            bytes += AttributeBytes + (sizeof(char) * attribute.Value.Length);
        }

        return bytes;
    }

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add(Name, StringComparer.Ordinal);
        foreach (var attribute in Attributes)
        {
            hash.Add(attribute.Value, StringComparer.Ordinal);
        }

        return hash.ToHashCode();
    }

    /// <summary>Formats the descriptor as <c>name{key=value,…}</c>.</summary>
    public override string ToString() =>
        Attributes.IsEmpty ? Name : $"{Name}{{{string.Join(",", Attributes.Select(a => $"{a.Key}={a.Value}"))}}}";
}

/// <summary>Provides helpers for the stored integer representation of metric values.</summary>
public static class MetricValue
{
    /// <summary>The sentinel for a value that was not measured.</summary>
    public const long Missing = long.MinValue;

    private static ReadOnlySpan<double> PowersOfTen => [1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12];

    /// <summary>
    /// Returns the stored integer × 10^<paramref name="scale"/>, or NaN for <see cref="Missing"/>. The scale must be between -12 and 12.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static double ToDouble(long stored, int scale)
    {
        if (stored == Missing)
        {
            return double.NaN;
        }

        // Dividing by an exact power of ten yields the nearest double, whereas multiplying by 0.01 does not.
        return scale < 0 ? stored / PowersOfTen[-scale] : stored * PowersOfTen[scale];
    }
}
