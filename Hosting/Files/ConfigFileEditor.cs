namespace ClusterMonitor.Hosting.Files;

/// <summary>
/// Edits config files that users also maintain by hand. The file's encoding and all other content are preserved byte for byte.
/// </summary>
public static class ConfigFileEditor
{
    /// <summary>Appends lines to a file after validating the result.</summary>
    /// <param name="path">The file, which is created if it does not exist. Symbolic links are preserved.</param>
    /// <param name="header">The first line of a newly created file.</param>
    /// <param name="parse">Parses the new content from the given path. If the callback throws, the file is left unchanged.</param>
    /// <exception cref="HoconException">The new content is invalid, for example because the entire file is enclosed in braces.</exception>
    public static T Append<T>(string path, string header, string lines, Func<string, T> parse)
    {
        return Update(
            path,
            bytes =>
            {
                var existing = bytes ?? Encoding.UTF8.GetBytes(header);
                using var reader = new StreamReader(new MemoryStream(existing));
                var lineEnd = reader.ReadToEnd() is "" or [.., '\n'] ? "" : "\n";
                return [.. existing, .. reader.CurrentEncoding.GetBytes(lineEnd + lines)];
            },
            parse);
    }

    private static T Update<T>(string path, Func<byte[]?, byte[]> transform, Func<string, T> parse)
    {
        var file = new FileInfo(path) is { LinkTarget: not null } link ? link.ResolveLinkTarget(returnFinalTarget: true)!.FullName : path;
        var exists = PathProbe.FileExists(file);

        // Use the same directory so that relative includes resolve.
        var tempPath = $"{file}.proposed";
        var mode = FileModes.OwnerFile;
        if (exists)
        {
            mode = OperatingSystem.IsWindows() ? FileModes.GroupFile : File.GetUnixFileMode(file);
        }

        FileModes.WriteAtomically(tempPath, transform(exists ? File.ReadAllBytes(file) : null), mode);
        try
        {
            var result = parse(tempPath);
            FileModes.Move(tempPath, file);
            return result;
        }
        catch (HoconException e)
        {
            throw new HoconException(
                e.Origin with
                {
                    Source = e.Origin.Source.Replace(Path.GetFileName(tempPath), Path.GetFileName(path), StringComparison.Ordinal),
                },
                e.Problem);
        }
        finally
        {
            File.Delete(tempPath);
        }
    }
}
