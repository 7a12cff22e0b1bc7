using System.Reflection;
using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting.Files;

/// <summary>
/// Makes a root process act as the service account that owns a data directory. That account can replace any file in the directory with a
/// symbolic link, so root's permissions must not apply there. The scope affects all threads, and scopes cannot be nested.
/// </summary>
public sealed class ServiceAccountScope : IDisposable
{
    private static volatile ServiceAccountScope? _current;

    private readonly uint _user;
    private readonly uint _group;
    private readonly uint _rootGroup = UnixAccounts.GetEffectiveGroup();
    private readonly uint[] _rootGroups = UnixAccounts.GetSupplementaryGroups();
    private bool _isPermanent;

    private ServiceAccountScope(uint user, uint group)
    {
        _user = user;
        _group = group;
    }

    /// <summary>Gets a value indicating whether the process was started as root and currently acts as a service account.</summary>
    public static bool IsActive => _current is not null;

    /// <summary>
    /// Returns null and changes nothing unless the process runs as root and a service account owns the directory or one of its parents.
    /// </summary>
    public static ServiceAccountScope? Enter(DataFolder folder)
    {
        if (!OperatingSystem.IsLinux() || FileOwnership.EffectiveUser() != 0 || FindServiceDirectory(folder) is not { } directory)
        {
            return null;
        }

        // Load libraries before switching users, because the runtime caches load failures.
        if (!CanAnyoneReadProgram())
        {
            LoadProgram();
        }

        // Stay root in two cases. In a container, root can lack the capability to switch users. On a container host, the account that owns
        // a volume may not have access to its parent directories.
        var scope = new ServiceAccountScope(directory.User, directory.Group);
        if (!scope.TrySwitch() || !IsReachable(directory))
        {
            scope.Dispose();
            return null;
        }

        return scope;
    }

    /// <summary>
    /// Restores root's file permissions on the calling thread, for a file that the user has named. Returns null and changes nothing if no
    /// scope is active, or if the service account can change the file or its path. The caller must not await or start a thread.
    /// </summary>
    public static IDisposable? AccessAsRoot(string path)
    {
        if (_current is not { } scope || path.Length == 0)
        {
            return null;
        }

        List<PathEntry> entries;
        using (new RootFileAccess())
        {
            entries = [.. PathWalker.Walk(path)];
        }

        return entries.Any(entry => scope.CanReplace(entry) && IsReachable(entry)) ? null : new RootFileAccess();
    }

    /// <summary>Gives up root for the rest of the process. Call this before starting a program that the service account chose.</summary>
    public static void MakePermanent()
    {
        if (_current is { } scope)
        {
            UnixAccounts.SetAllIds(scope._user, scope._group);
            scope._isPermanent = true;
        }
    }

    public void Dispose()
    {
        if (_isPermanent)
        {
            return;
        }

        _current = null;
        UnixAccounts.RestoreRoot(_rootGroup, _rootGroups);
    }

    private static PathEntry? FindServiceDirectory(DataFolder folder)
    {
        // In a user namespace, the parent directories of a bind mount often appear to belong to nobody.
        var entries = PathWalker.Walk(folder.Path).ToList();
        return entries.Find(
            entry => UnixAccounts.IsServiceAccount(entry.User) && (entry.User != UnixAccounts.Nobody || entry == entries[^1]));
    }

    private static bool IsReachable(PathEntry entry) => FileOwnership.GetStatus(entry.Path, followLink: false) is not null;

    private static bool CanAnyoneReadProgram() => GetRuntimePaths("NATIVE_DLL_SEARCH_DIRECTORIES").Append(AppContext.BaseDirectory)
        .SelectMany(path => PathWalker.Walk(path))
        .All(entry => !entry.IsDirectory || entry.EffectiveMode.HasFlag(UnixFileMode.OtherExecute));

    /// <summary>The runtime loads libraries on first use, which would fail for a clone in root's home directory.</summary>
    private static void LoadProgram()
    {
        foreach (var file in GetRuntimePaths("TRUSTED_PLATFORM_ASSEMBLIES"))
        {
            Assembly.Load(Path.GetFileNameWithoutExtension(file));
        }

        foreach (var file in GetRuntimePaths("NATIVE_DLL_SEARCH_DIRECTORIES").SelectMany(path => Directory.GetFiles(path, "*.so")))
        {
            // The runtime includes optional libraries whose dependencies may be missing.
            _ = NativeLibrary.TryLoad(file, out _);
        }
    }

    private static string[] GetRuntimePaths(string property) =>
        (AppContext.GetData(property) as string ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries);

    private bool CanReplace(PathEntry entry)
    {
        // /dev/stdin leads through /proc/self, which belongs to the effective user.
        if (entry.Path.StartsWith("/proc/", StringComparison.Ordinal))
        {
            return false;
        }

        var isMember = entry.Group == _group || UnixAccounts.GetSupplementaryGroups().Contains(entry.Group);
        var writeModes = isMember ? UnixFileMode.GroupWrite | UnixFileMode.OtherWrite : UnixFileMode.OtherWrite;
        return entry.User == _user || (entry.IsDirectory && (entry.EffectiveMode & writeModes) != 0);
    }

    private bool TrySwitch()
    {
        _current = UnixAccounts.TrySetEffectiveIds(_user, _group) ? this : null;
        return IsActive;
    }

    private sealed class RootFileAccess : IDisposable
    {
        private readonly (uint User, uint Group) _previous = UnixAccounts.SetFileSystemIds(0, 0);

        public void Dispose() => UnixAccounts.SetFileSystemIds(_previous.User, _previous.Group);
    }
}
