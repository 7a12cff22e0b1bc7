namespace Hocon.Parsing;

/// <summary>An unresolved syntax node, before substitutions and overrides have been applied.</summary>
internal closed class HoconNode(HoconOrigin origin)
{
    public HoconOrigin Origin { get; } = origin;

    /// <summary>The resolution state of this node as a field layer, or null if the node is a literal, an object or not a layer.</summary>
    public LayerState? State { get; set; }
}

/// <summary>A cached resolution result. The value is null for an undefined optional substitution.</summary>
internal sealed record ResolvedValue(HoconValue? Value);

internal sealed class LayerState(FieldNode field, int index)
{
    public FieldNode Field { get; } = field;

    public int Index { get; } = index;

    /// <summary>The 1-based nesting level while the layer is being resolved, or 0 otherwise.</summary>
    public int ActiveLevel { get; set; }

    /// <summary>The cached value, which is set only if the result does not depend on the resolution context.</summary>
    public ResolvedValue? ResolvedValue { get; set; }
}

/// <summary>A literal value that requires no resolution.</summary>
internal sealed class ValueNode(HoconValue value) : HoconNode(value.Origin)
{
    public HoconValue Value { get; } = value;
}

/// <summary>
/// Whitespace between the parts of a concatenation. It is preserved between strings and ignored between lists or objects.
/// </summary>
internal sealed class WhitespaceNode(string text, HoconOrigin origin) : HoconNode(origin)
{
    public string Text { get; } = text;
}

internal sealed class ArrayNode(IReadOnlyList<HoconNode> items, HoconOrigin origin) : HoconNode(origin)
{
    public IReadOnlyList<HoconNode> Items { get; } = items;
}

/// <summary>A substitution of the form <c>${path}</c> or <c>${?path}</c>.</summary>
internal sealed class SubstitutionNode(
    IReadOnlyList<string> path, IReadOnlyList<string> prefix, bool optional, HoconOrigin origin) : HoconNode(origin)
{
    public IReadOnlyList<string> Path { get; } = path;

    /// <summary>The path at which the source was included. The substitution is first resolved relative to this path.</summary>
    public IReadOnlyList<string> Prefix { get; } = prefix;

    public bool IsOptional { get; } = optional;
}

internal sealed class ConcatenationNode(IReadOnlyList<HoconNode> parts, HoconOrigin origin) : HoconNode(origin)
{
    public IReadOnlyList<HoconNode> Parts { get; } = parts;
}

/// <summary>An append operation of the form <c>key += item</c>.</summary>
internal sealed class AppendNode(HoconNode item, HoconOrigin origin) : HoconNode(origin)
{
    public HoconNode Item { get; } = item;
}

/// <summary>A mutable object node that is populated during parsing.</summary>
internal sealed class ObjectNode(HoconOrigin origin) : HoconNode(origin)
{
    private readonly Dictionary<string, FieldNode> _byKey = new(StringComparer.Ordinal);

    /// <summary>The fields, ordered by the first occurrence of each key.</summary>
    public List<FieldNode> Fields { get; } = [];

    /// <summary>Converts a resolved object to a node so that further settings can override it.</summary>
    public static ObjectNode FromValue(HoconObject value)
    {
        var node = new ObjectNode(value.Origin);
        foreach (var (key, child) in value.Fields)
        {
            node.Set(key, child is HoconObject o ? FromValue(o) : new ValueNode(child));
        }

        return node;
    }

    public FieldNode? Find(string key) => _byKey.GetValueOrDefault(key);

    /// <summary>
    /// Assigns a value to a key. An object assigned over an object is merged immediately; any other value is added as a layer and resolved
    /// later.
    /// </summary>
    public void Set(string key, HoconNode value)
    {
        var field = GetOrAddField(key);
        if (value is ObjectNode added && field.LastLayer is ObjectNode existing)
        {
            existing.MergeFrom(added);
        }
        else
        {
            field.Add(value);
        }
    }

    /// <summary>Returns the object that receives subsequent settings under the key, creating it if necessary.</summary>
    public ObjectNode GetOrAddChild(string key, HoconOrigin origin)
    {
        var field = GetOrAddField(key);
        if (field.LastLayer is ObjectNode child)
        {
            return child;
        }

        child = new ObjectNode(origin);
        field.Add(child);
        return child;
    }

    private FieldNode GetOrAddField(string key)
    {
        if (!_byKey.TryGetValue(key, out var field))
        {
            field = new FieldNode(key);
            _byKey.Add(key, field);
            Fields.Add(field);
        }

        return field;
    }

    private void MergeFrom(ObjectNode other)
    {
        foreach (var field in other.Fields)
        {
            foreach (var layer in field.Layers)
            {
                Set(field.Key, layer);
            }
        }
    }
}

/// <summary>A key and all values assigned to it (its layers), oldest first.</summary>
internal sealed class FieldNode(string key)
{
    private readonly List<HoconNode> _layers = [];
    private bool _isJoined;

    public string Key { get; } = key;

    public IReadOnlyList<HoconNode> Layers => _layers;

    public HoconNode? LastLayer => _layers.Count == 0 ? null : _layers[^1];

    /// <summary>The index of the oldest layer that is being resolved, or the layer count if there is none.</summary>
    public int FirstActiveIndex => _isJoined ? _layers.FindIndex(l => l.State is { ActiveLevel: > 0 }) is var i and >= 0 ? i : _layers.Count
        : Math.Min(ActiveIndex, _layers.Count);

    /// <summary>
    /// The index of the layer that is being resolved. If several layers are being resolved, this is the index of the innermost (oldest)
    /// one.
    /// </summary>
    public int ActiveIndex { get; set; } = int.MaxValue;

    /// <summary>The cached value, which is set only if the result does not depend on the resolution context.</summary>
    public ResolvedValue? ResolvedValue { get; set; }

    /// <summary>Combines the fields that have the same key in several merged objects.</summary>
    /// <param name="fields">The fields to combine, newest first.</param>
    public static FieldNode Join(IReadOnlyList<FieldNode> fields)
    {
        var joined = new FieldNode(fields[0].Key) { _isJoined = true };
        joined._layers.AddRange(fields.Reverse().SelectMany(f => f.Layers));
        return joined;
    }

    public void Add(HoconNode layer)
    {
        layer.State = layer is ValueNode or ObjectNode ? null : new LayerState(this, _layers.Count);
        _layers.Add(layer);
    }
}
