using System.Buffers;

namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

/// <summary>Converts between the bytes of a path and printable text, without loss. Any user can choose the name of a file.</summary>
internal static class PathText
{
    public static string Escape(ReadOnlySpan<byte> path)
    {
        var text = new StringBuilder(path.Length);
        while (!path.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(path, out var rune, out var length) == OperationStatus.Done && IsPrintable(rune))
            {
                text.Append(rune.ToString());
            }
            else
            {
                foreach (var value in path[..length])
                {
                    text.Append(CultureInfo.InvariantCulture, $"\\x{value:x2}");
                }
            }

            path = path[length..];
        }

        return text.ToString();
    }

    /// <summary>Returns the null-terminated bytes. A backslash that does not start an escape sequence stands for itself.</summary>
    public static byte[] Unescape(string text)
    {
        var path = new List<byte>();
        for (ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text); !rest.IsEmpty;)
        {
            if (rest is [(byte)'\\', (byte)'x', _, _, ..]
                && byte.TryParse(rest[2..4], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value)
                && value is not (0 or (byte)'/' or (byte)'.'))
            {
                path.Add(value);
                rest = rest[4..];
            }
            else
            {
                path.Add(rest[0]);
                rest = rest[1..];
            }
        }

        return [.. path, 0];
    }

    /// <summary>Returns the form in which a scan reports the path.</summary>
    /// <exception cref="IOException">The path is not absolute, or contains a relative segment.</exception>
    public static string Normalize(string path)
    {
        var names = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (!path.StartsWith('/') || path.Contains('\0', StringComparison.Ordinal) || names.Any(name => name is "." or ".."))
        {
            throw new IOException("the path must be absolute and must not contain . or .., for example /var/log");
        }

        return Escape(Unescape("/" + string.Join('/', names)).AsSpan(..^1));
    }

    public static string Combine(string directory, string name) => directory == "/" ? $"/{name}" : $"{directory}/{name}";

    /// <summary>Returns whether a path is the directory itself or is below it.</summary>
    public static bool IsWithin(string path, string directory) =>
        path == directory || path.StartsWith(Combine(directory, ""), StringComparison.Ordinal);

    /// <summary>Replaces a directory, which must contain the path, with another one.</summary>
    public static string Rebase(string path, string directory, string newDirectory) =>
        path == directory ? newDirectory : Combine(newDirectory, path[directory.Length..].TrimStart('/'));

    /// <summary>Backticks are escaped because messages use them to mark commands.</summary>
    private static bool IsPrintable(Rune rune) => rune.Value is not ('\\' or '`')
        && Rune.GetUnicodeCategory(rune) is not
            (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
}
