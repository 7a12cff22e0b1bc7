using Hocon.Parsing;

namespace Hocon;

/// <summary>A HOCON document returned by an include resolver.</summary>
/// <param name="Name">The canonical name of the source, which is used to detect include cycles.</param>
public sealed record HoconSource(string Name, string Text);

/// <summary>Returns the source for an include directive, or null if it does not exist.</summary>
/// <param name="including">The name of the including source, against which relative names are resolved.</param>
/// <param name="requested">The name as written after <c>include</c>.</param>
public delegate HoconSource? HoconIncludeResolver(string including, string requested);

/// <summary>
/// Parses HOCON (https://github.com/lightbend/config/blob/main/HOCON.md) into an immutable, fully resolved tree. Files and environment
/// variables are accessed only through the supplied callbacks.
/// </summary>
public static class HoconReader
{
    /// <summary>Parses HOCON text and resolves its includes and substitutions.</summary>
    /// <param name="text">The HOCON text, at most 4,194,304 characters long.</param>
    /// <param name="sourceName">The name used in error messages, typically a file name.</param>
    /// <param name="include">Resolves includes. If null, any include is an error.</param>
    /// <param name="environment">Resolves substitutions that the text does not define. If null, no external values are available.</param>
    /// <param name="fallback">The settings that the text overrides. Substitutions can refer to them.</param>
    /// <exception cref="HoconException">
    /// The text is malformed, contains an undefined substitution or exceeds a limit. Invalid text causes no other exception.
    /// </exception>
    public static HoconObject Read(
        string text,
        string sourceName,
        HoconIncludeResolver? include = null,
        Func<string, string?>? environment = null,
        HoconObject? fallback = null)
    {
        var root = fallback is null ? new ObjectNode(new HoconOrigin(sourceName, 1, 1)) : ObjectNode.FromValue(fallback);
        var includes = new IncludeScope(include, HoconBudget.ForCurrentHeap());
        HoconParser.ParseInto(root, new HoconSource(sourceName, text), [], 1, includes);
        return new HoconResolver(root, environment ?? (_ => null), includes.Budget).Resolve();
    }
}
