using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Fleet.Nodes;

/// <summary>Validates agent handshake messages before any of their fields are used.</summary>
internal static partial class HandshakeValidator
{
    public const int MaxStringLength = 256;

    private const int MaxNameLength = 128;
    private const int MaxCollectors = 256;
    private const int MaxInterruptions = 64;
    private const int MaxSchemaBytes = 24 << 20;

    /// <summary>Returns true if the node ID is safe to use as an actor name and a persistence ID.</summary>
    public static bool IsValidNodeId(string nodeId) => NodeIdRegex().IsMatch(nodeId);

    /// <summary>Returns a user-facing error message if the handshake is invalid; otherwise, null.</summary>
    public static string? Validate(NodeHello hello)
    {
        if (!IsValidNodeId(hello.NodeId))
        {
            return "node ID must be 1 to 64 letters, digits, '-' or '_'; delete the agent data directory to generate a new ID";
        }

        if (DeviceNode.IsDeviceId(hello.NodeId))
        {
            return "node ID is reserved for devices; delete the agent data directory to generate a new ID";
        }

        if (hello.Name.Length is 0 or > MaxNameLength)
        {
            return $"node name must be between 1 and {MaxNameLength} characters; specify a different name with --name";
        }

        if (hello.Incarnation == 0)
        {
            return "the handshake has no incarnation number; the agent version may be incompatible";
        }

        if (LabelParser.Validate(hello.Labels) is { } error)
        {
            return error;
        }

        if (hello.OldestUnackedSequence < 0 || hello.FailedCollectors.Count > MaxCollectors || hello.Interruptions.Count > MaxInterruptions
            || new[] { hello.AgentVersion, hello.Os, hello.Kernel, hello.Address, hello.AnnouncedAddress }
                .Concat(hello.FailedCollectors)
                .Any(t => t.Length > MaxStringLength))
        {
            return $"a handshake field is out of range or exceeds {MaxStringLength} characters; the agent version may be incompatible";
        }

        return null;
    }

    /// <summary>Returns an error message if the schema is invalid; otherwise, null.</summary>
    public static string? ValidateSchema(SchemaAnnounced schema)
    {
        if (schema.Descriptors.Count > MetricSchema.MaxColumns)
        {
            return $"schema has {schema.Descriptors.Count} series, exceeding the limit of {MetricSchema.MaxColumns}; disable a collector";
        }

        foreach (var descriptor in schema.Descriptors)
        {
            if (descriptor.Name.Length is 0 or > MaxStringLength || descriptor.Unit.Length > MaxStringLength
                || descriptor.Attributes.Count > 16
                || descriptor.Attributes.Any(a => a.Key.Length is 0 or > MaxStringLength || a.Value.Length > 4 * MaxStringLength))
            {
                return "schema contains a metric with an empty name, or with a name, unit or attributes that exceed the size limits";
            }
        }

        return null;
    }

    /// <summary>Reads a schema from an agent. Returns null if it is a delta from an unknown schema.</summary>
    /// <exception cref="InvalidDataException">The schema is invalid.</exception>
    public static MetricSchema? ReadSchema(SchemaAnnounced announced, Func<ulong, MetricSchema?> findBase)
    {
        if (ValidateSchema(announced) is { } error)
        {
            throw new InvalidDataException(error);
        }

        // The frame size does not limit a schema that is built from many deltas.
        var schema = SchemaDelta.Resolve(announced, findBase);
        if (schema?.EstimateBytes() > MaxSchemaBytes)
        {
            throw new InvalidDataException($"schema takes more than {MaxSchemaBytes >> 20} MiB; shorten its labels");
        }

        return schema;
    }

    [GeneratedRegex(@"\A[A-Za-z0-9_-]{1,64}\z", RegexOptions.CultureInvariant)]
    private static partial Regex NodeIdRegex();
}
