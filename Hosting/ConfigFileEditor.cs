namespace ClusterMonitor.Hosting;

/// <summary>
/// A file that people write and programs add to. Programs add at its end, in the letters in which it was saved; no byte that a person wrote
/// is changed.
/// </summary>
public static class ConfigFileEditor
{
    /// <param name="path">The file; it need not exist. A link stays one.</param>
    /// <param name="heading">The first line of a new file.</param>
    /// <param name="read">Reads the new content; if it throws, the file stays unchanged.</param>
    /// <exception cref="HoconException">The new content can't be read: braces may enclose the whole file.</exception>
    public static T Add<T>(string path, string heading, string lines, Func<string, T> read)
    {
        return Write(
            path,
            bytes =>
            {
                var before = bytes ?? Encoding.UTF8.GetBytes(heading);
                var encoding = TextFile.EncodingOf(before);
                var lineEnd = before.Length > 0 && !encoding.GetString(before).EndsWith('\n') ? "\n" : "";
                return [.. before, .. encoding.GetBytes(lineEnd + lines)];
            },
            read);
    }

    /// <summary>Removes some lines of a file that exists; all others stay as they are, byte by byte.</summary>
    /// <param name="from">The first of them, counted from 1.</param>
    /// <inheritdoc cref="Add" path="/param[@name='read']"/>
    public static T Remove<T>(string path, int from, int count, Func<string, T> read)
    {
        return Write(
            path,
            bytes =>
            {
                var encoding = TextFile.EncodingOf(bytes);
                var lines = encoding.GetString(bytes!).Split('\n');
                return encoding.GetBytes(string.Join('\n', lines.Where((_, i) => i < from - 1 || i >= from - 1 + count)));
            },
            read);
    }

    private static T Write<T>(string path, Func<byte[]?, byte[]> change, Func<string, T> read)
    {
        var file = new FileInfo(path) is { LinkTarget: not null } link ? link.ResolveLinkTarget(returnFinalTarget: true)!.FullName : path;
        var exists = File.Exists(file);

        // Beside the old one, so that what it includes is found.
        var proposed = $"{file}.proposed";
        FileModes.WriteAtomically(
            proposed,
            change(exists ? File.ReadAllBytes(file) : null),
            exists && !OperatingSystem.IsWindows() ? File.GetUnixFileMode(file) : FileModes.OwnerFile);
        try
        {
            var result = read(proposed);
            File.Move(proposed, file, overwrite: true);
            return result;
        }
        catch (HoconException e)
        {
            throw new HoconException(
                e.Origin with
                {
                    Source = e.Origin.Source.Replace(Path.GetFileName(proposed), Path.GetFileName(path), StringComparison.Ordinal),
                },
                e.Problem);
        }
        finally
        {
            File.Delete(proposed);
        }
    }
}
