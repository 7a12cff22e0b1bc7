namespace ClusterMonitor.NodeAgent.Profile;

/// <summary>
/// The identity of an agent: a persistent node ID and an incarnation that is generated at each process start. The agent directory is locked
/// until disposal, so that two processes cannot report as the same node.
/// </summary>
internal sealed class AgentIdentity(string nodeId, string name, ulong incarnation, FileStream folderLock) : IDisposable
{
    public const string IdFileName = "node-id";

    private const string LockFileName = "lock";
    private const int IdLength = 32;

    /// <summary><see cref="IsLocked"/> holds the lock for a moment, which must not keep an agent from starting.</summary>
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>The node ID, as 32 hexadecimal digits.</summary>
    public string NodeId { get; private set; } = nodeId;

    public string Name { get; } = name;

    /// <summary>A nonzero number that identifies this process instance.</summary>
    public ulong Incarnation { get; private set; } = incarnation;

    /// <summary>Locks the agent directory and reads or creates the node ID.</summary>
    /// <exception cref="UserError">The directory is inaccessible or locked by another process, or the ID file is invalid.</exception>
    public static AgentIdentity Open(DataFolder data, string name, Random random)
    {
        var folder = data.GetAgentDirectory(name);
        data.CreateSubdirectory(data.AgentsDirectory);
        data.CreateSubdirectory(folder);
        var @lock = AcquireLock(Path.Combine(folder, LockFileName), name);
        try
        {
            return new AgentIdentity(ReadOrCreateNodeId(Path.Combine(folder, IdFileName), random), name, NewIncarnation(random), @lock);
        }
        catch
        {
            @lock.Dispose();
            throw;
        }
    }

    /// <summary>
    /// If the host is a recreated container, returns the node name previously used with this data directory. A container's host name is the
    /// first 12 digits of its ID, so it changes whenever the container is recreated.
    /// </summary>
    public static string ResolveContainerName(DataFolder data, string hostName)
    {
        if (!IsContainerId(hostName) || !Directory.Exists(data.AgentsDirectory)
            || File.Exists(Path.Combine(data.GetAgentDirectory(hostName), IdFileName)))
        {
            return hostName;
        }

        var previousDirectories = Directory.GetDirectories(data.AgentsDirectory)
            .Where(folder => IsContainerId(Path.GetFileName(folder)) && File.Exists(Path.Combine(folder, IdFileName)))
            .ToList();
        return previousDirectories is [var single] ? Path.GetFileName(single) : hostName;
    }

    /// <summary>Determines whether a process is running with the agent directory.</summary>
    public static bool IsLocked(string directory)
    {
        try
        {
            File.OpenHandle(Path.Combine(directory, LockFileName)).Dispose();
            return false;
        }
        catch (IOException e)
        {
            return e is not FileNotFoundException;
        }
    }

    /// <exception cref="UserError">The file does not contain a node ID.</exception>
    public static string ReadNodeId(string path)
    {
        using var file = File.OpenRead(path);
        Span<byte> content = stackalloc byte[IdLength + 2];
        var id = Encoding.Latin1.GetString(content[..file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)]).TrimEnd('\n');
        return id.Length == IdLength && id.All(char.IsAsciiHexDigitLower)
            ? id
            : throw new UserError(
                $"invalid node ID in {path}: expected {IdLength} lowercase hexadecimal digits; restore the file, "
                    + "or delete it to register as a new node");
    }

    public static bool IsContainerId(string name) => name.Length == 12 && name.All(char.IsAsciiHexDigitLower);

    /// <summary>Returns a random nonzero 64-bit number.</summary>
    public static ulong NewIncarnation(Random random)
    {
        Span<byte> bytes = stackalloc byte[8];
        random.NextBytes(bytes);
        return Math.Max(1, BitConverter.ToUInt64(bytes));
    }

    public static string NewNodeId(Random random)
    {
        Span<byte> bytes = stackalloc byte[IdLength / 2];
        random.NextBytes(bytes);
        return Convert.ToHexStringLower(bytes);
    }

    /// <summary>Starts a new incarnation, which is required whenever block sequence numbers restart.</summary>
    public void ResetIncarnation(Random random) => Incarnation = NewIncarnation(random);

    /// <summary>Saves the ID of the node that this host replaces.</summary>
    public void Adopt(string directory, string id, Random random)
    {
        FileModes.WriteAtomically(Path.Combine(directory, IdFileName), Encoding.ASCII.GetBytes(id + "\n"), FileModes.OwnerFile);
        NodeId = id;
        ResetIncarnation(random);
    }

    public void Dispose() => folderLock.Dispose();

    private static FileStream AcquireLock(string path, string name)
    {
        try
        {
            return FileModes.AcquireLock(path, LockTimeout);
        }
        catch (IOException e) when (File.Exists(path))
        {
            throw new UserError(
                $"an agent named {name} is already running with this data directory; use a different --name or --data", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write to", e);
        }
    }

    private static string ReadOrCreateNodeId(string path, Random random)
    {
        try
        {
            if (!PathProbe.FileExists(path))
            {
                var newId = NewNodeId(random);
                FileModes.WriteAtomically(path, Encoding.ASCII.GetBytes(newId + "\n"), FileModes.OwnerFile);
                return newId;
            }

            return ReadNodeId(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "access", e);
        }
    }
}
