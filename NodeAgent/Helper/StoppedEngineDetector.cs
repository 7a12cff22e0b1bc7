namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Detects container engines that have containers in their default storage location but no API socket.</summary>
internal static class StoppedEngineDetector
{
    private static readonly EnumerationOptions IgnoreInaccessible = new() { IgnoreInaccessible = true };

    /// <summary>Returns an error message for each such engine.</summary>
    public static Task<List<string>> GetErrorsAsync(string root, CancellationToken cancellationToken) =>
        // A home directory on an unavailable NFS mount blocks the calling thread.
        Task.Run(() => GetErrors(root).ToList(), cancellationToken).WaitAsync(cancellationToken);

    private static IEnumerable<string> GetErrors(string root)
    {
        var dockerSocket = $"{root}/run/docker.sock";
        if (File.Exists(dockerSocket) ? ContainerEngineScanner.IsDockerDaemonStopped(root, dockerSocket) : HasDockerContainers("/var/lib"))
        {
            yield return "Docker is not running; start docker.service";
        }

        if (!File.Exists($"{root}/run/podman/podman.sock") && HasPodmanContainers("/var/lib/containers/storage"))
        {
            yield return "the Podman API is not available; start podman.socket";
        }

        foreach (var (name, uid, dataDirectory) in FindUsers(root))
        {
            var runtimeDirectory = $"/run/user/{uid}";
            if (!File.Exists($"{root}{runtimeDirectory}/docker.sock") && dataDirectory is not null && HasDockerContainers(dataDirectory))
            {
                yield return $"rootless Docker is not running for user {name}; run `systemctl --user start docker` as that user";
            }

            if (!File.Exists($"{root}{runtimeDirectory}/podman/podman.sock")
                && (HasPodmanContainers($"{runtimeDirectory}/containers")
                    || (dataDirectory is not null && HasPodmanContainers($"{dataDirectory}/containers/storage"))))
            {
                yield return $"the Podman API is not available for user {name}; run `systemctl --user start podman.socket` as that user";
            }
        }

        bool HasDockerContainers(string path) => FindDirectories($"{root}{path}/docker/containers").Any();

        // The directory is named after the storage driver, such as overlay or vfs.
        bool HasPodmanContainers(string path) => File.Exists($"{root}/usr/bin/podman")
            && FindDirectories(root + path, "*-containers").Any(directory => FindDirectories(directory).Any());
    }

    /// <summary>Users from a directory service are not listed in passwd(5), so they are found by their runtime directory.</summary>
    private static IEnumerable<(string Name, string Uid, string? DataDirectory)> FindUsers(string root)
    {
        var passwdPath = $"{root}/etc/passwd";
        return (File.Exists(passwdPath) ? File.ReadAllLines(passwdPath) : [])
            .Select(line => line.Split(':'))
            .Where(fields => fields.Length == 7)
            .Select(fields => (Name: fields[0], Uid: fields[2], DataDirectory: (string?)$"{fields[5]}/.local/share"))
            .Concat(FindDirectories($"{root}/run/user").Select(path => Path.GetFileName(path))
                .Select(uid => (Name: uid, Uid: uid, DataDirectory: (string?)null)))
            .DistinctBy(user => user.Uid);
    }

    private static IEnumerable<string> FindDirectories(string path, string pattern = "*") =>
        Directory.Exists(path) ? Directory.EnumerateDirectories(path, pattern, IgnoreInaccessible) : [];
}
