namespace ClusterMonitor.Hosting.Files;

/// <summary>File permission constants and helpers. On Windows, ACLs take the place of file modes.</summary>
public static class FileModes
{
    /// <summary>Mode 0600: read and write access for the owner only.</summary>
    public const UnixFileMode OwnerFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Mode 0640: read and write access for the owner, and read access for the group.</summary>
    public const UnixFileMode GroupFile = OwnerFile | UnixFileMode.GroupRead;

    /// <summary>Mode 0700: full access for the owner only.</summary>
    public const UnixFileMode OwnerFolder = OwnerFile | UnixFileMode.UserExecute;

    /// <summary>Mode 0750: full access for the owner, and read access for the group.</summary>
    public const UnixFileMode GroupFolder = OwnerFolder | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;

    /// <summary>Mode 2750: <see cref="GroupFolder"/> with the setgid bit, so that new files inherit the directory's group.</summary>
    public const UnixFileMode SharedFolder = GroupFolder | UnixFileMode.SetGroup;

    /// <summary>Creates a directory with the specified mode. The mode of an existing directory is not changed.</summary>
    public static void CreateFolder(string path, UnixFileMode mode)
    {
        if (OperatingSystem.IsWindows())
        {
            WindowsPermissions.CreateFolder(path);
        }
        else if (!Directory.Exists(path))
        {
            // Parent directories are created with the default mode. Only the target directory is restricted.
            if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } parent)
            {
                Directory.CreateDirectory(parent);
            }

            Directory.CreateDirectory(path, mode);
            File.SetUnixFileMode(path, mode); // Override the umask.
            FileOwnership.InheritFromFolder(path);
        }
    }

    /// <summary>
    /// Writes a file atomically by flushing a temporary file to disk and renaming it. The file never has broader permissions than the
    /// specified mode.
    /// </summary>
    public static void WriteAtomically(string path, ReadOnlySpan<byte> content, UnixFileMode mode)
    {
        // Use a unique name because several processes may share the directory.
        var tempPath = $"{path}.{Path.GetRandomFileName()}.new";
        try
        {
            using (var stream = CreateNew(tempPath, mode))
            {
                stream.Write(content);
                if (!OperatingSystem.IsWindows())
                {
                    // The umask may have removed the requested group permissions.
                    File.SetUnixFileMode(stream.SafeFileHandle, mode);
                }

                stream.Flush(flushToDisk: true);
            }

            FileOwnership.InheritFromFolder(tempPath);
            Move(tempPath, path);
        }
        catch (Exception e)
        {
            // Delete the temporary file so that repeated failures on a full disk do not leave files behind.
            if (File.Exists(tempPath))
            {
                File.Delete(tempPath);
            }

            // Remove the random temporary file name from the message, because callers that retry deduplicate log entries by message.
            var message = e.Message.Replace(Path.GetFileName(tempPath), Path.GetFileName(path), StringComparison.Ordinal);
            if (e is UnauthorizedAccessException)
            {
                throw new UnauthorizedAccessException(message, e);
            }

            if (e is IOException and not (DirectoryNotFoundException or FileNotFoundException))
            {
                throw new IOException(message, e) { HResult = e.HResult };
            }

            throw;
        }
    }

    private static FileStream CreateNew(string path, UnixFileMode mode)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, Share = FileShare.None };
        if (OperatingSystem.IsWindows())
        {
            return mode.HasFlag(UnixFileMode.OtherRead)
                ? new FileStream(path, options)
                : WindowsPermissions.CreatePrivateFile(path, allowGroups: mode.HasFlag(UnixFileMode.GroupRead));
        }

        options.UnixCreateMode = mode;
        return new FileStream(path, options);
    }

    /// <summary>
    /// Moves a file, replacing the destination. On Windows, the move fails while another process, such as a virus scanner, has either file
    /// open, so it is retried for up to one second.
    /// </summary>
    public static void Move(string source, string path)
    {
        if (!OperatingSystem.IsWindows() || !SpinWait.SpinUntil(TryMove, TimeSpan.FromSeconds(1)))
        {
            File.Move(source, path, overwrite: true);
        }

        bool TryMove()
        {
            try
            {
                File.Move(source, path, overwrite: true);
                return true;
            }
            catch (Exception e) when (e is UnauthorizedAccessException || e.GetType() == typeof(IOException))
            {
                return false;
            }
        }
    }

    /// <summary>Transfers ownership of a file created by root to the owner of the containing directory.</summary>
    public static void InheritOwner(string path) => FileOwnership.InheritFromFolder(path);

    /// <summary>
    /// Opens or creates a file and holds an exclusive lock until the stream is disposed. Throws <see cref="IOException"/> if the file is
    /// already locked.
    /// </summary>
    public static FileStream AcquireLock(string path)
    {
        // FileShare.None maps to an exclusive flock on Unix.
        var lockStream = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        FileOwnership.InheritFromFolder(path);
        return lockStream;
    }

    /// <summary>Acquires an exclusive file lock, waiting up to the specified timeout if the file is already locked.</summary>
    public static FileStream AcquireLock(string path, TimeSpan timeout)
    {
        FileStream? lockStream = null;
        return SpinWait.SpinUntil(TryLock, timeout) ? lockStream! : AcquireLock(path);

        bool TryLock()
        {
            try
            {
                lockStream = AcquireLock(path);
                return true;
            }
            catch (IOException e) when (e is not DirectoryNotFoundException)
            {
                return false;
            }
        }
    }

    /// <summary>Determines whether a file or directory grants any of the specified permissions. Always returns false on Windows.</summary>
    public static bool GrantsAnyPermission(string path, UnixFileMode permissions) =>
        !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & permissions) != 0;

    public static bool IsMorePermissiveThan(string path, UnixFileMode allowed) =>
        !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & ~allowed) != 0;
}
