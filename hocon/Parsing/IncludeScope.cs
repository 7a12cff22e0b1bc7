namespace Hocon.Parsing;

/// <summary>Resolves includes, rejecting cycles and enforcing the include limits.</summary>
internal sealed class IncludeScope(HoconIncludeResolver? resolver, HoconBudget budget)
{
    private readonly List<string> _includeStack = [];
    private int _includeCount;

    /// <summary>Gets the budget that all sources of the document share.</summary>
    public HoconBudget Budget => budget;

    /// <summary>Marks a source as being parsed until the returned object is disposed.</summary>
    public IDisposable Enter(string name)
    {
        _includeStack.Add(name);
        return new StackEntry(_includeStack);
    }

    /// <summary>Returns the included source, or null if an optional include does not exist.</summary>
    public HoconSource? Resolve(string requested, bool required, HoconOrigin origin)
    {
        if (resolver is null)
        {
            throw new HoconException(origin, "include is not supported here; specify the settings inline");
        }

        if (_includeStack.Count > HoconLimits.MaxIncludeDepth || ++_includeCount > HoconLimits.MaxIncludes)
        {
            throw new HoconException(
                origin, $"too many includes (maximum depth {HoconLimits.MaxIncludeDepth}, maximum total {HoconLimits.MaxIncludes})");
        }

        var source = resolver(origin.Source, requested);
        if (source is null)
        {
            return required
                ? throw new HoconException(origin, $"required include {HoconRenderer.Quote(requested)} not found")
                : null;
        }

        budget.AddInclude(source, origin);
        return _includeStack.Contains(source.Name, StringComparer.Ordinal)
            ? throw new HoconException(origin, $"include cycle detected: {string.Join(" -> ", _includeStack.Append(source.Name))}")
            : source;
    }

    private sealed class StackEntry(List<string> includeStack) : IDisposable
    {
        public void Dispose() => includeStack.RemoveAt(includeStack.Count - 1);
    }
}
