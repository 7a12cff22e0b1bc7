namespace Hocon.Parsing;

/// <summary>
/// Turns nodes into values: resolves substitutions, joins adjacent values, lets later settings win.
/// A substitution that leads back to a value being resolved sees only what was set before that value
/// (the specification's self-reference), so every walk ends; a limit stops repetition that still grows too large.
/// </summary>
internal sealed class HoconResolver(ObjectNode root, Func<string, string?> environment)
{
    // Copying a field takes as long as these many steps, and a step as long as copying these many characters.
    private const int StepsPerField = 4;

    private int _depth;
    private int _open;

    // The outermost value whose resolution has hidden a layer from those that were resolved since.
    private int _hidden = int.MaxValue;

    /// <summary>Nodes visited and values copied so far.</summary>
    public long Work { get; private set; }

    public HoconObject Resolve() => ResolveObject(root);

    private HoconObject ResolveObject(ObjectNode node)
    {
        var fields = new List<KeyValuePair<string, HoconValue>>(node.Fields.Count);
        foreach (var field in node.Fields)
        {
            if (ResolveField(field) is { } value)
            {
                fields.Add(new(field.Key, value));
            }
            else if (field.Layers[0].State is { OpenAt: > 0 } && field.Layers[0] is not SubstitutionNode { Optional: true })
            {
                throw new HoconException(field.Layers[0].Origin, $"the value of {HoconPath.RenderKey(field.Key)} refers to itself");
            }
        }

        return HoconObject.Checked(new HoconObject(fields, node.Origin));
    }

    private HoconValue? ResolveField(FieldNode field)
    {
        if (field.ResolvedValue is { } known)
        {
            return known.Value;
        }

        var outside = _hidden;
        _hidden = int.MaxValue;
        var value = Fold(field);
        field.ResolvedValue = Remember(value, outside);
        return value;
    }

    /// <summary>
    /// A value that was resolved from all layers is the same for every reader, except for those of its own self-references.
    /// </summary>
    private ResolvedValue? Remember(HoconValue? value, int outside)
    {
        var isSame = _hidden > _open;
        _hidden = isSame ? outside : Math.Min(outside, _hidden);
        return isSame ? new ResolvedValue(value) : null;
    }

    /// <summary>The newest layer wins; objects merge with those under them, <c>+=</c> adds to the list under it.</summary>
    private HoconValue? Fold(FieldNode field)
    {
        List<HoconObject>? objects = null;
        List<AppendNode>? appends = null;
        for (var i = Visible(field) - 1; i >= 0; i--)
        {
            Spend(1, field.Layers[i].Origin);
            if (field.Layers[i] is AppendNode append)
            {
                if (objects is not null)
                {
                    break;
                }

                (appends ??= []).Add(append);
                continue;
            }

            var value = ResolveLayer(field.Layers[i]);
            if (value is null)
            {
                continue;
            }

            if (appends is not null)
            {
                return Append(value, appends);
            }

            if (value is not HoconObject o)
            {
                return objects is null ? value : Merge(objects);
            }

            // The same object again adds nothing.
            if (objects is null || !ReferenceEquals(objects[^1], o))
            {
                (objects ??= []).Add(o);
            }
        }

        return appends is not null ? Append(null, appends) : objects is null ? null : Merge(objects);
    }

    /// <param name="objects">Newest first.</param>
    private HoconObject Merge(List<HoconObject> objects)
    {
        objects.Reverse();
        return HoconObject.Merge(objects, fields => Spend(fields * StepsPerField, objects[^1].Origin));
    }

    /// <summary>How many layers are older than one that is being resolved.</summary>
    private int Visible(FieldNode field)
    {
        var first = field.FirstOpen;
        if (first < field.Layers.Count)
        {
            _hidden = Math.Min(_hidden, field.Layers[first].State!.OpenAt);
        }

        return first;
    }

    /// <summary>One layer's own value; null when it is an optional substitution of nothing.</summary>
    private HoconValue? ResolveLayer(HoconNode node)
    {
        switch (node)
        {
            case ValueNode value:
                return value.Value;
            case ObjectNode o:
                using (Deeper(node.Origin))
                {
                    return ResolveObject(o);
                }

            default:
                var state = node.State!;
                if (state.ResolvedValue is null)
                {
                    var outside = _hidden;
                    _hidden = int.MaxValue;
                    var value = ResolveOpen(state, node);
                    state.ResolvedValue = Remember(value, outside);
                    return value;
                }

                return state.ResolvedValue.Value;
        }
    }

    /// <summary>Resolves a layer, or the part of it that has a value, while those who ask for the layer see older ones only.</summary>
    private HoconValue? ResolveOpen(LayerState layer, HoconNode part)
    {
        var before = layer.Field.OpenIndex;
        layer.Field.OpenIndex = layer.Index;
        layer.OpenAt = ++_open;
        try
        {
            return ResolveNode(part);
        }
        finally
        {
            _open--;
            layer.OpenAt = 0;
            layer.Field.OpenIndex = before;
        }
    }

    private HoconValue? ResolveNode(HoconNode node)
    {
        using var deeper = Deeper(node.Origin);
        return node switch
        {
            ValueNode value => value.Value,
            ObjectNode o => ResolveObject(o),
            ArrayNode array => HoconObject.Checked(new HoconArray([.. array.Items.Select(ResolveNode).OfType<HoconValue>()], array.Origin)),
            SubstitutionNode substitution => Substitute(substitution),
            ConcatenationNode parts => Concatenate(parts),
            _ => throw new HoconException(node.Origin, "+= needs a key"),
        };
    }

    private HoconValue? Concatenate(ConcatenationNode node)
    {
        var parts = node.Parts.Select(p => (p, p is BlankNode ? null : ResolveNode(p))).ToList();
        return HoconConcatenation.Join(parts, node.Origin, copied => Spend(copied, node.Origin));
    }

    /// <param name="under">What the key was set to before.</param>
    /// <param name="appends">Newest first.</param>
    private HoconArray Append(HoconValue? under, List<AppendNode> appends)
    {
        appends.Reverse();
        var items = under switch
        {
            null or HoconScalar { IsNull: true } => [],
            HoconArray list => list.Items.ToList(),
            _ => throw new HoconException(appends[0].Origin, $"+= adds to a list, but at {under.Origin} the key was set to {under.Kind}"),
        };
        Spend(items.Count, appends[0].Origin);
        foreach (var append in appends)
        {
            if (ResolveOpen(append.State!, append.Item) is { } item)
            {
                items.Add(item);
            }
        }

        return HoconObject.Checked(new HoconArray(items, appends[^1].Origin));
    }

    private HoconValue? Substitute(SubstitutionNode node)
    {
        var value = node.Prefix.Count > 0 ? Lookup([.. node.Prefix, .. node.Path], node.Origin) : null;
        value ??= Lookup(node.Path, node.Origin);
        if (value is not null)
        {
            return value;
        }

        var name = string.Join('.', node.Path);
        if (environment(name) is { } text)
        {
            return HoconObject.Checked(new HoconScalar(text, quoted: true, new HoconOrigin($"environment variable {name}", 0, 0)));
        }

        return node.Optional
            ? null
            : throw new HoconException(
                node.Origin,
                $"${{{HoconPath.Render(node.Path)}}} is set neither here nor in the environment, or only by itself; write "
                    + $"${{?{HoconPath.Render(node.Path)}}} if it may be missing");
    }

    /// <summary>Walks a path without resolving more than it passes through, so that siblings may refer to each other.</summary>
    private HoconValue? Lookup(IReadOnlyList<string> path, HoconOrigin origin)
    {
        using var deeper = Deeper(origin);
        var field = root.Find(path[0]);
        foreach (var key in path.Skip(1))
        {
            field = field is null ? null : Child(field, key);
        }

        return field is null ? null : ResolveField(field);
    }

    /// <summary>One key of a field's object; null if it is missing.</summary>
    private FieldNode? Child(FieldNode field, string key)
    {
        var found = new List<FieldNode>();
        for (var i = Visible(field) - 1; i >= 0; i--)
        {
            var layer = field.Layers[i];
            Spend(1, layer.Origin);
            if (layer is ObjectNode o)
            {
                if (o.Find(key) is { } child)
                {
                    found.Add(child);
                }

                continue;
            }

            var value = layer is AppendNode ? null : ResolveLayer(layer);
            if (value is HoconObject resolved)
            {
                if (resolved.TryGet(key, out var child))
                {
                    var known = new FieldNode(key);
                    known.Add(new ValueNode(child));
                    found.Add(known);
                }
            }
            else if (value is not null || layer is AppendNode)
            {
                break;
            }
        }

        if (found.Count <= 1)
        {
            return found.Count == 0 ? null : found[0];
        }

        Spend(found.Sum(f => (long)f.Layers.Count), found[0].Layers[0].Origin);
        return FieldNode.Join(found);
    }

    private Rise Deeper(HoconOrigin origin)
    {
        if (++_depth > HoconLimits.ResolveDepth)
        {
            throw new HoconException(origin, "substitutions lead through too many others; shorten the chain");
        }

        Spend(1, origin);
        return new Rise(this);
    }

    private void Spend(long work, HoconOrigin origin)
    {
        Work += work;
        if (Work > HoconLimits.Work)
        {
            throw new HoconException(origin, "the substitutions of this configuration multiply without end; simplify them");
        }
    }

    private readonly struct Rise(HoconResolver resolver) : IDisposable
    {
        public void Dispose() => resolver._depth--;
    }
}
