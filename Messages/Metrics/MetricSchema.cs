using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>The ordered columns of a sample. Schemas with identical columns have the same <see cref="Hash"/>.</summary>
public sealed class MetricSchema
{
    /// <summary>The maximum number of columns in a schema. The limit protects against malicious input.</summary>
    public const int MaxColumns = 20_000;

    private readonly Dictionary<MetricDescriptor, int> _index;

    /// <summary>Initializes a schema with the specified columns.</summary>
    /// <exception cref="ArgumentException">A column is duplicated, or the number of columns exceeds <see cref="MaxColumns"/>.</exception>
    public MetricSchema(IEnumerable<MetricDescriptor> descriptors)
    {
        Descriptors = [.. descriptors];
        if (Descriptors.Length > MaxColumns)
        {
            throw new ArgumentException($"schema has {Descriptors.Length} columns; the maximum is {MaxColumns}", nameof(descriptors));
        }

        _index = new Dictionary<MetricDescriptor, int>(Descriptors.Length);
        for (var i = 0; i < Descriptors.Length; i++)
        {
            if (Descriptors[i].Scale is < -12 or > 12)
            {
                throw new ArgumentException(
                    $"invalid scale {Descriptors[i].Scale} for {Descriptors[i]}: must be between -12 and 12", nameof(descriptors));
            }

            if (!_index.TryAdd(Descriptors[i], i))
            {
                throw new ArgumentException($"duplicate series {Descriptors[i]} in schema", nameof(descriptors));
            }
        }

        Hash = ComputeHash(Descriptors);
    }

    /// <summary>Gets a schema with no columns.</summary>
    public static MetricSchema Empty { get; } = new([]);

    /// <summary>Gets the column descriptors, in the same order as the values of a sample.</summary>
    public ImmutableArray<MetricDescriptor> Descriptors { get; }

    /// <summary>Gets the number of columns.</summary>
    public int Count => Descriptors.Length;

    /// <summary>
    /// Gets the hash that identifies this schema in blocks and live samples. It is the first 8 bytes (little-endian) of the SHA-256 of the
    /// canonical column text.
    /// </summary>
    public ulong Hash { get; }

    /// <summary>Gets the mapping from slow counters to their rate columns.</summary>
    public RateColumns Rates => field ??= new RateColumns(this);

    /// <summary>Gets the mapping from polled series to their read clocks.</summary>
    public ReadClocks Clocks => field ??= new ReadClocks(this);

    /// <summary>Determines whether a column is a rate column, a read clock or a labeled histogram column. None is listed.</summary>
    public bool IsHidden(int column) =>
        Rates.IsRate(column) || ReadClocks.IsClock(Descriptors[column]) || HistogramColumns.IsLabeled(Descriptors[column]);

    /// <summary>Returns the column index of the descriptor, or -1 if it is not found.</summary>
    public int IndexOf(MetricDescriptor descriptor) => _index.GetValueOrDefault(descriptor, -1);

    /// <summary>Converts a sample from another schema to this one. Columns absent from the source schema are marked as missing.</summary>
    public Sample Convert(Sample sample, MetricSchema from) => sample with
    {
        Values = [.. Descriptors.Select(from.IndexOf).Select(column => column < 0 ? MetricValue.Missing : sample.Values[column])],
    };

    /// <summary>Converts the schema to the protobuf message used on the wire and in the journal.</summary>
    public SchemaAnnounced ToProto()
    {
        var proto = new SchemaAnnounced { Hash = Hash };
        foreach (var descriptor in Descriptors)
        {
            proto.Descriptors.Add(ToProto(descriptor));
        }

        return proto;
    }

    /// <summary>Creates a schema from its protobuf message.</summary>
    /// <exception cref="InvalidDataException">The message is malformed, or its hash does not match its columns.</exception>
    public static MetricSchema FromProto(SchemaAnnounced proto) => CreateVerified(ReadDescriptors(proto), proto.Hash);

    /// <summary>Returns the approximate memory usage in bytes, including the descriptors.</summary>
    public long EstimateBytes()
    {
        const int IndexBytesPerColumn = 40;
        return Descriptors.Sum(descriptor => (long)descriptor.EstimateBytes() + IndexBytesPerColumn);
    }

    /// <summary>Converts a descriptor to its protobuf message.</summary>
    public static MetricDescriptorProto ToProto(MetricDescriptor descriptor)
    {
        var proto = new MetricDescriptorProto
        {
            Name = descriptor.Name,
            Unit = descriptor.Unit,
            Kind = descriptor.Kind == MetricKind.Counter ? MetricKindProto.MetricKindCounter : MetricKindProto.MetricKindGauge,
            Scale = descriptor.Scale,
        };
        foreach (var attribute in descriptor.Attributes)
        {
            proto.Attributes.Add(new MetricAttribute { Key = attribute.Key, Value = attribute.Value });
        }

        return proto;
    }

    /// <summary>Creates a descriptor from its protobuf message.</summary>
    public static MetricDescriptor FromProto(MetricDescriptorProto proto) => new(
        proto.Name,
        proto.Unit,
        proto.Kind == MetricKindProto.MetricKindCounter ? MetricKind.Counter : MetricKind.Gauge,
        proto.Scale,
        [.. proto.Attributes.Select(a => KeyValuePair.Create(a.Key, a.Value))]);

    /// <exception cref="InvalidDataException">The columns are invalid or do not match the hash.</exception>
    internal static MetricSchema CreateVerified(MetricDescriptor[] descriptors, ulong hash)
    {
        MetricSchema schema;
        try
        {
            schema = new MetricSchema(descriptors);
        }
        catch (ArgumentException e)
        {
            throw new InvalidDataException("malformed schema: " + e.Message, e);
        }

        return schema.Hash == hash
            ? schema
            : throw new InvalidDataException($"schema hash mismatch: received {hash:x16}, computed {schema.Hash:x16}");
    }

    /// <summary>Shares equal strings, which would otherwise take more than half of a schema's memory.</summary>
    internal static MetricDescriptor[] ReadDescriptors(SchemaAnnounced proto)
    {
        var strings = new Dictionary<string, string>(StringComparer.Ordinal);
        return
        [
            .. proto.Descriptors.Select(descriptor => DescriptorCache.Share(new MetricDescriptor(
                Intern(descriptor.Name),
                Intern(descriptor.Unit),
                descriptor.Kind == MetricKindProto.MetricKindCounter ? MetricKind.Counter : MetricKind.Gauge,
                descriptor.Scale,
                [.. descriptor.Attributes.Select(a => KeyValuePair.Create(Intern(a.Key), Intern(a.Value)))]))),
        ];

        string Intern(string text) => strings.TryAdd(text, text) ? text : strings[text];
    }

    private static ulong ComputeHash(ImmutableArray<MetricDescriptor> descriptors)
    {
        // Each call into the native hash function has a fixed cost, so the text is passed in chunks.
        const int ChunkBytes = 4096;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var chunk = new ArrayBufferWriter<byte>(2 * ChunkBytes);
        foreach (var descriptor in descriptors)
        {
            Append(descriptor.Name);
            Append(descriptor.Unit);
            Append(descriptor.Kind == MetricKind.Counter ? "c" : "g");
            Append(descriptor.Scale.ToString(System.Globalization.CultureInfo.InvariantCulture));
            foreach (var attribute in descriptor.Attributes)
            {
                Append(attribute.Key);
                Append(attribute.Value);
            }

            chunk.Write("\n"u8);
            if (chunk.WrittenCount >= ChunkBytes)
            {
                hash.AppendData(chunk.WrittenSpan);
                chunk.ResetWrittenCount();
            }
        }

        hash.AppendData(chunk.WrittenSpan);
        return BinaryPrimitives.ReadUInt64LittleEndian(hash.GetHashAndReset());

        void Append(string text)
        {
            var destination = chunk.GetSpan(Encoding.UTF8.GetMaxByteCount(text.Length) + 1);
            var length = Encoding.UTF8.GetBytes(text, destination);
            destination[length] = 0;
            chunk.Advance(length + 1);
        }
    }
}
