namespace ClusterMonitor.Hosting.Files;

/// <summary>A file that contains the absolute path of another file or directory.</summary>
public sealed class PathFile(string file)
{
    /// <summary>Returns the stored path, or null if the file does not exist or belongs to another user.</summary>
    public string? Read()
    {
        try
        {
            return File.ReadAllText(file).TrimEnd('\n') is var path && Path.IsPathRooted(path) ? path : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Stores a path, or deletes the file if the path is null. Skips an unchanged path, as the disk may be full.</summary>
    public void Write(string? path)
    {
        var fullPath = path is null ? null : Path.GetFullPath(path);
        if (fullPath == Read())
        {
            return;
        }

        if (fullPath is null)
        {
            File.Delete(file);
            return;
        }

        FileModes.CreateFolder(Path.GetDirectoryName(file)!, FileModes.OwnerFolder);
        FileModes.WriteAtomically(file, Encoding.UTF8.GetBytes(fullPath + "\n"), FileModes.OwnerFile);
    }
}
