using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Commands.Entries;

/// <summary>A change to one key of an entry.</summary>
/// <param name="Value">The new value, or null to remove the key.</param>
internal sealed record EntryChange(IReadOnlyList<string> Path, HoconValue? Value)
{
    /// <summary>Gets whether a missing key is ignored on removal.</summary>
    public bool IsOptional { get; init; }

    public static EntryChange Set(string key, string text) => new([key], new HoconScalar(text, quoted: true, default));

    /// <summary>Parses a <c>KEY=VALUE</c> argument. Errors do not repeat the argument, because it can contain a secret.</summary>
    /// <param name="number">The position among the <c>KEY=VALUE</c> arguments, starting at 1.</param>
    /// <exception cref="UsageError">The argument is malformed.</exception>
    public static EntryChange Parse(string argument, int number, string example)
    {
        var separator = FindSeparator(argument);
        if (separator <= 0)
        {
            throw new UsageError($"setting {number} must have the form KEY=VALUE, such as {example}");
        }

        var path = ParseKey(argument[..separator], $"setting {number}");
        var (key, text) = (HoconPath.Render(path), argument[(separator + 1)..]);
        try
        {
            // Booleans and integers are unquoted so that the API returns them with their JSON type.
            var isTyped = !ConfigValueText.IsSecretText(key)
                && (text is "true" or "false" || (text.Length > 0 && text.All(char.IsAsciiDigit)));
            return new EntryChange(path, isTyped ? new HoconScalar(text, quoted: false, default) : ConfigValueText.Parse(key, text));
        }
        catch (HoconException)
        {
            throw new UsageError(
                $"invalid list or object for {key}; use the form [a, b] or {{ key = value }}, and quote text that contains punctuation. "
                    + "To set a string that starts with [ or {, use `clustermonitor config set`");
        }
    }

    /// <exception cref="UsageError">The key is malformed.</exception>
    public static EntryChange Unset(string key) => new(ParseKey(key, "--unset"), null);

    /// <param name="defaults">The default entry, from which <paramref name="body"/> inherits the keys that it does not set.</param>
    /// <exception cref="UsageError">A key to remove is not set.</exception>
    public static HoconObject ApplyAll(IEnumerable<EntryChange> changes, HoconObject body, HoconObject? defaults = null) =>
        changes.Aggregate(body, (current, change) => change.Value is not null || current.FindAt([.. change.Path]) is not null
            ? current.WithValue(change.Path, change.Value)
            : change.IsOptional ? current
            : throw change.CreateNotSetError(current, defaults));

    private static IReadOnlyList<string> ParseKey(string key, string source)
    {
        try
        {
            return HoconPath.Parse(key);
        }
        catch (HoconException e)
        {
            throw new UsageError($"invalid key in {source}: {e.Problem}");
        }
    }

    /// <summary>Skips quoted keys, which can contain an equals sign, as in <c>overrides."role=db".above=95%</c>.</summary>
    private static int FindSeparator(string argument)
    {
        var isQuoted = false;
        for (var i = 0; i < argument.Length; i++)
        {
            isQuoted ^= argument[i] == '"';
            if (argument[i] == '=' && !isQuoted)
            {
                return i;
            }
        }

        return -1;
    }

    private UsageError CreateNotSetError(HoconObject body, HoconObject? defaults)
    {
        var key = HoconPath.Render(Path);
        return new UsageError(defaults?.Find(Path) is not null
            ? $"{key} already has its default value; to change it, use {key}=VALUE"
            : $"{key} is not set{SpellingSuggester.FormatHint(key, body.GetDescendants().Select(field => HoconPath.Render(field.Path)))}");
    }
}
