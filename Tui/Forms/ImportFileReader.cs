using System.IO.Enumeration;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Reads the text files of an import for the dashboard and the command line.</summary>
internal static class ImportFileReader
{
    private const int MaxTotalBytes = ImportRequest.MaxTotalBytes;

    /// <summary>Like Gatus, skips links to directories, and names with "..", which Kubernetes uses for copies of a ConfigMap.</summary>
    public static List<string> FindYamlFiles(string path)
    {
        using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
        if (!Directory.Exists(path))
        {
            return [path];
        }

        try
        {
            var options = new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = false, AttributesToSkip = 0 };
            var entries = new FileSystemEnumerable<string>(path, (ref entry) => entry.ToSpecifiedFullPath(), options)
            {
                ShouldIncludePredicate = (ref entry) => !entry.IsDirectory && Path.GetExtension(entry.FileName) is ".yaml" or ".yml",
                ShouldRecursePredicate = (ref entry) => !entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
            };
            var files = entries.Where(file => !Path.GetRelativePath(path, file).Contains("..", StringComparison.Ordinal)).ToList();
            files.Sort(StringComparer.Ordinal);
            return files.Count > 0 ? files : throw new UserError($"{path} contains no .yaml or .yml files");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"cannot read {path}: {e.Message}", e);
        }
    }

    public static List<ImportFile> ReadFiles(string[] paths)
    {
        List<ImportFile> files = [];
        var buffer = new char[MaxTotalBytes + 1];
        var totalBytes = 0;
        foreach (var path in paths.DistinctBy(path => path.Length == 0 ? path : Path.GetFullPath(path)))
        {
            try
            {
                using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
                using var reader = new StreamReader(Directory.Exists(path) ? throw new IOException("it is a directory") : path);
                var text = new string(buffer, 0, reader.ReadBlock(buffer));
                totalBytes += Encoding.UTF8.GetByteCount(text);
                files.Add(totalBytes <= MaxTotalBytes
                    ? new ImportFile { Name = path, Text = text }
                    : throw new UserError($"{path}: the files exceed {MaxTotalBytes >> 20} MiB in total; import fewer files at a time"));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
            {
                throw new UserError($"cannot read {path}: {e.Message}", e);
            }
        }

        return files;
    }
}
