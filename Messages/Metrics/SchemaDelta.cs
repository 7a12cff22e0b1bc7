namespace ClusterMonitor.Messages.Metrics;

/// <summary>Describes a schema as column ranges of a base schema plus new columns. Its size is proportional to the change.</summary>
public sealed class SchemaDelta
{
    private readonly ulong _baseHash;
    private readonly Edit[] _edits;

    private SchemaDelta(ulong baseHash, ulong hash, Edit[] edits, ImmutableArray<MetricDescriptor> added)
    {
        _baseHash = baseHash;
        _edits = edits;
        Hash = hash;
        Added = added;
        Count = edits.Sum(edit => edit.Copied + edit.Added);
    }

    /// <summary>Gets the hash of the resulting schema.</summary>
    public ulong Hash { get; }

    /// <summary>Gets the number of columns in the resulting schema.</summary>
    public int Count { get; }

    /// <summary>Gets the columns that the base schema lacks.</summary>
    public ImmutableArray<MetricDescriptor> Added { get; }

    /// <summary>Computes the delta that turns one schema into another.</summary>
    public static SchemaDelta Create(MetricSchema from, MetricSchema to)
    {
        var edits = new List<Edit>();
        var added = ImmutableArray.CreateBuilder<MetricDescriptor>();
        var edit = default(Edit);
        foreach (var descriptor in to.Descriptors)
        {
            var next = edit.Start + edit.Copied;
            var column = next < from.Count && from.Descriptors[next] == descriptor ? next : from.IndexOf(descriptor);
            if (column < 0)
            {
                added.Add(descriptor);
                edit.Added++;
            }
            else if (column == next && edit.Added == 0)
            {
                edit.Copied++;
            }
            else
            {
                edits.Add(edit);
                edit = new Edit(column, Copied: 1, Added: 0);
            }
        }

        return new SchemaDelta(from.Hash, to.Hash, [.. edits, edit], added.ToImmutable());
    }

    /// <summary>Reads a message that contains either a full schema or a delta.</summary>
    /// <param name="findBase">Returns the schema with a hash, or null if it is unknown.</param>
    /// <returns>The schema, or null if the base of the delta is unknown.</returns>
    /// <exception cref="InvalidDataException">The message is malformed, or its hash does not match its columns.</exception>
    public static MetricSchema? Resolve(SchemaAnnounced proto, Func<ulong, MetricSchema?> findBase)
    {
        if (!proto.HasBaseHash)
        {
            return MetricSchema.FromProto(proto);
        }

        if (findBase(proto.BaseHash) is not { } baseSchema)
        {
            return null;
        }

        var delta = new SchemaDelta(proto.BaseHash, proto.Hash, ReadEdits(proto, baseSchema), [.. MetricSchema.ReadDescriptors(proto)]);
        return MetricSchema.CreateVerified(ApplyAll(baseSchema.Descriptors.AsSpan(), [delta]), proto.Hash);
    }

    /// <summary>Returns the columns that result from applying consecutive deltas.</summary>
    public static MetricDescriptor[] ApplyAll(ReadOnlySpan<MetricDescriptor> columns, IReadOnlyCollection<SchemaDelta> deltas)
    {
        var maxCount = deltas.Select(delta => delta.Count).DefaultIfEmpty().Max();
        MetricDescriptor[][] buffers = [new MetricDescriptor[maxCount], new MetricDescriptor[deltas.Count > 1 ? maxCount : 0]];
        foreach (var (index, delta) in deltas.Index())
        {
            var result = buffers[index % 2].AsSpan(0, delta.Count);
            delta.Apply(columns, delta.Added.AsSpan(), result);
            columns = result;
        }

        return columns.ToArray();
    }

    /// <summary>Rearranges one item per column of the base schema into one item per column of the resulting schema.</summary>
    /// <param name="added">One item for each of <see cref="Added"/>.</param>
    public void Apply<T>(ReadOnlySpan<T> source, ReadOnlySpan<T> added, Span<T> destination)
    {
        foreach (var edit in _edits)
        {
            source.Slice(edit.Start, edit.Copied).CopyTo(destination);
            added[..edit.Added].CopyTo(destination[edit.Copied..]);
            added = added[edit.Added..];
            destination = destination[(edit.Copied + edit.Added)..];
        }
    }

    /// <summary>Returns the approximate memory usage in bytes.</summary>
    public long EstimateBytes()
    {
        const int OverheadBytes = 160;
        return OverheadBytes + (3L * sizeof(int) * _edits.Length) + Added.Sum(descriptor => (long)descriptor.EstimateBytes());
    }

    /// <summary>Converts the delta to its protobuf message.</summary>
    public SchemaAnnounced ToProto() => new()
    {
        Hash = Hash,
        BaseHash = _baseHash,
        Edits = { _edits.SelectMany(edit => new[] { edit.Start, edit.Copied, edit.Added }) },
        Descriptors = { Added.Select(MetricSchema.ToProto) },
    };

    private static Edit[] ReadEdits(SchemaAnnounced proto, MetricSchema baseSchema)
    {
        if (proto.Edits.Count % 3 != 0 || proto.Edits.Any(number => number is < 0 or > MetricSchema.MaxColumns))
        {
            throw new InvalidDataException("malformed schema delta: the edits are incomplete or out of range");
        }

        Edit[] edits = [.. proto.Edits.Chunk(3).Select(numbers => new Edit(numbers[0], numbers[1], numbers[2]))];
        if (edits.Any(edit => edit.Start + edit.Copied > baseSchema.Count)
            || edits.Sum(edit => (long)edit.Copied) > baseSchema.Count
            || edits.Sum(edit => (long)edit.Added) != proto.Descriptors.Count)
        {
            throw new InvalidDataException("malformed schema delta: the edits do not match the base schema or the descriptors");
        }

        return edits;
    }

    /// <summary>Copies a range of base columns, and then appends new columns.</summary>
    private record struct Edit(int Start, int Copied, int Added);
}
