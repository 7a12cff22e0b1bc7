namespace Hocon.Parsing;

/// <summary>
/// Converts nodes to values by resolving substitutions, concatenating adjacent values and applying overrides. A self-referential
/// substitution sees only earlier assignments, as the specification requires, so resolution always terminates. A work limit stops excessive
/// expansion.
/// </summary>
internal sealed class HoconResolver(ObjectNode root, Func<string, string?> environment, HoconBudget budget)
{
    // Copying one field costs about this many steps.
    private const int StepsPerField = 4;

    private int _depth;
    private int _activeLayerCount;

    // The nesting level of the outermost active layer that was hidden from a nested lookup, or int.MaxValue if there is none.
    private int _outermostHiddenLevel = int.MaxValue;

    public HoconObject Resolve()
    {
        var result = ResolveObject(root);
        budget.ValidateResult(result);
        return result;
    }

    private HoconObject ResolveObject(ObjectNode node)
    {
        var fields = new List<KeyValuePair<string, HoconValue>>(node.Fields.Count);
        foreach (var field in node.Fields)
        {
            if (ResolveField(field) is { } value)
            {
                fields.Add(new(field.Key, value));
            }
            else if (field.Layers[0].State is { ActiveLevel: > 0 } && field.Layers[0] is not SubstitutionNode { IsOptional: true })
            {
                throw new HoconException(field.Layers[0].Origin, $"circular reference in the value of {HoconPath.RenderKey(field.Key)}");
            }
        }

        return HoconObject.EnsureWithinLimits(new HoconObject(fields, node.Origin));
    }

    private HoconValue? ResolveField(FieldNode field)
    {
        if (field.ResolvedValue is { } cached)
        {
            return cached.Value;
        }

        var outerHiddenLevel = _outermostHiddenLevel;
        _outermostHiddenLevel = int.MaxValue;
        var value = MergeLayers(field);
        field.ResolvedValue = CreateCacheEntry(value, outerHiddenLevel);
        return value;
    }

    /// <summary>
    /// Returns a cache entry for the value. Returns null if the value depends on a layer that is hidden by an enclosing self-reference.
    /// </summary>
    private ResolvedValue? CreateCacheEntry(HoconValue? value, int outerHiddenLevel)
    {
        var isCacheable = _outermostHiddenLevel > _activeLayerCount;
        _outermostHiddenLevel = isCacheable ? outerHiddenLevel : Math.Min(outerHiddenLevel, _outermostHiddenLevel);
        return isCacheable ? new ResolvedValue(value) : null;
    }

    /// <summary>
    /// Combines the layers of a field. The newest layer takes precedence, objects merge with earlier objects, and <c>+=</c> appends to the
    /// earlier list.
    /// </summary>
    private HoconValue? MergeLayers(FieldNode field)
    {
        List<HoconObject>? objects = null;
        List<AppendNode>? appends = null;
        for (var i = GetVisibleLayerCount(field) - 1; i >= 0; i--)
        {
            budget.AddSteps(1, field.Layers[i].Origin);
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

            // Merging an object with itself has no effect, so skip consecutive duplicates.
            if (objects is null || !ReferenceEquals(objects[^1], o))
            {
                (objects ??= []).Add(o);
            }
        }

        return appends is not null ? Append(null, appends) : objects is null ? null : Merge(objects);
    }

    /// <param name="objects">The objects to merge, newest first.</param>
    private HoconObject Merge(List<HoconObject> objects)
    {
        objects.Reverse();
        return HoconObject.Merge(objects, fields => budget.AddSteps(fields * StepsPerField, objects[^1].Origin));
    }

    /// <summary>Returns the number of layers that precede the oldest layer being resolved.</summary>
    private int GetVisibleLayerCount(FieldNode field)
    {
        var first = field.FirstActiveIndex;
        if (first < field.Layers.Count)
        {
            _outermostHiddenLevel = Math.Min(_outermostHiddenLevel, field.Layers[first].State!.ActiveLevel);
        }

        return first;
    }

    /// <summary>Returns the value of a single layer, or null for an undefined optional substitution.</summary>
    private HoconValue? ResolveLayer(HoconNode node)
    {
        switch (node)
        {
            case ValueNode value:
                return value.Value;
            case ObjectNode o:
                using (EnterScope(node.Origin))
                {
                    return ResolveObject(o);
                }

            default:
                var state = node.State!;
                if (state.ResolvedValue is null)
                {
                    var outerHiddenLevel = _outermostHiddenLevel;
                    _outermostHiddenLevel = int.MaxValue;
                    var value = ResolveActiveLayer(state, node);
                    state.ResolvedValue = CreateCacheEntry(value, outerHiddenLevel);
                    return value;
                }

                return state.ResolvedValue.Value;
        }
    }

    /// <summary>Resolves a layer or its appended item. During resolution, lookups of the same field see only earlier layers.</summary>
    private HoconValue? ResolveActiveLayer(LayerState layer, HoconNode part)
    {
        var previousIndex = layer.Field.ActiveIndex;
        layer.Field.ActiveIndex = layer.Index;
        layer.ActiveLevel = ++_activeLayerCount;
        try
        {
            return ResolveNode(part);
        }
        finally
        {
            _activeLayerCount--;
            layer.ActiveLevel = 0;
            layer.Field.ActiveIndex = previousIndex;
        }
    }

    private HoconValue? ResolveNode(HoconNode node)
    {
        using var depthScope = EnterScope(node.Origin);
        return node switch
        {
            ValueNode value => value.Value,
            ObjectNode o => ResolveObject(o),
            ArrayNode array =>
                HoconObject.EnsureWithinLimits(new HoconArray([.. array.Items.Select(ResolveNode).OfType<HoconValue>()], array.Origin)),
            SubstitutionNode substitution => Substitute(substitution),
            ConcatenationNode parts => Concatenate(parts),
            AppendNode or WhitespaceNode => throw new HoconException(node.Origin, "+= requires a key"),
        };
    }

    private HoconValue? Concatenate(ConcatenationNode node)
    {
        var parts = node.Parts.Select(p => (p, p is WhitespaceNode ? null : ResolveNode(p))).ToList();
        return HoconConcatenation.Join(parts, node.Origin, copied => budget.AddSteps(copied, node.Origin));
    }

    /// <param name="previousValue">The previous value of the key.</param>
    /// <param name="appends">The append operations, newest first.</param>
    private HoconArray Append(HoconValue? previousValue, List<AppendNode> appends)
    {
        appends.Reverse();
        var items = previousValue switch
        {
            null or HoconScalar { IsNull: true } => [],
            HoconArray list => list.Items.ToList(),
            _ => throw new HoconException(
                appends[0].Origin, $"+= requires a list, but the key was set to {previousValue.Kind} at {previousValue.Origin}"),
        };
        budget.AddSteps(items.Count, appends[0].Origin);
        foreach (var append in appends)
        {
            if (ResolveActiveLayer(append.State!, append.Item) is { } item)
            {
                items.Add(item);
            }
        }

        return HoconObject.EnsureWithinLimits(new HoconArray(items, appends[^1].Origin));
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
            return HoconObject.EnsureWithinLimits(
                new HoconScalar(text, quoted: true, new HoconOrigin($"environment variable {name}", 0, 0)));
        }

        return node.IsOptional
            ? null
            : throw new HoconException(
                node.Origin,
                $"cannot resolve ${{{HoconPath.Render(node.Path)}}}: it is undefined in the configuration and the environment, "
                    + $"or refers only to itself; use "
                    + $"${{?{HoconPath.Render(node.Path)}}} to make it optional");
    }

    /// <summary>Resolves only the fields along the path, so that sibling fields can refer to each other.</summary>
    private HoconValue? Lookup(IReadOnlyList<string> path, HoconOrigin origin)
    {
        using var depthScope = EnterScope(origin);
        var field = root.Find(path[0]);
        foreach (var key in path.Skip(1))
        {
            field = field is null ? null : FindChild(field, key);
        }

        return field is null ? null : ResolveField(field);
    }

    /// <summary>Returns the field with the given key in a field's object value, or null if the key does not exist.</summary>
    private FieldNode? FindChild(FieldNode field, string key)
    {
        var matches = new List<FieldNode>();
        for (var i = GetVisibleLayerCount(field) - 1; i >= 0; i--)
        {
            var layer = field.Layers[i];
            budget.AddSteps(1, layer.Origin);
            if (layer is ObjectNode o)
            {
                if (o.Find(key) is { } child)
                {
                    matches.Add(child);
                }

                continue;
            }

            var value = layer is AppendNode ? null : ResolveLayer(layer);
            if (value is HoconObject resolved)
            {
                if (resolved.TryGet(key, out var child))
                {
                    var resolvedField = new FieldNode(key);
                    resolvedField.Add(new ValueNode(child));
                    matches.Add(resolvedField);
                }
            }
            else if (value is not null || layer is AppendNode)
            {
                break;
            }
        }

        if (matches.Count <= 1)
        {
            return matches.Count == 0 ? null : matches[0];
        }

        budget.AddSteps(matches.Sum(f => (long)f.Layers.Count), matches[0].Layers[0].Origin);
        return FieldNode.Join(matches);
    }

    private DepthScope EnterScope(HoconOrigin origin)
    {
        if (++_depth > HoconLimits.MaxResolveDepth)
        {
            throw new HoconException(origin, "substitution chain is too deep; reduce the number of indirections");
        }

        budget.AddSteps(1, origin);
        return new DepthScope(this);
    }

    private readonly struct DepthScope(HoconResolver resolver) : IDisposable
    {
        public void Dispose() => resolver._depth--;
    }
}
