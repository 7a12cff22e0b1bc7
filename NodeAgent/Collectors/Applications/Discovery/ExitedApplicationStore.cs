namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

/// <summary>A discovered application whose process exited unexpectedly and has not returned.</summary>
/// <param name="Container">The container name, or null if the process ran on the host.</param>
internal sealed record ExitedApplication(
    string Name, string Type, int Pid, string Program, string? Container, ImmutableArray<ApplicationAddress> Addresses);

/// <summary>
/// Keeps exited applications across agent restarts. <c>agent hardware forget</c> dismisses an application by removing it from the file.
/// </summary>
/// <param name="path">
/// The file, which has one application per line. Tabs separate the name, type, PID, program, container and each address.
/// </param>
internal sealed class ExitedApplicationStore(string path)
{
    public const string FileName = "exited-applications";

    private const int MaxFieldLength = 256;

    public string Path => path;

    /// <exception cref="IOException">The file cannot be read.</exception>
    public List<ExitedApplication> Read() =>
        PathProbe.FileExists(path) ? [.. File.ReadAllLines(path).Select(Parse).OfType<ExitedApplication>()] : [];

    /// <exception cref="IOException">The file cannot be written.</exception>
    public void Write(IEnumerable<ExitedApplication> applications) =>
        FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes(string.Concat(applications.Select(Format))), FileModes.OwnerFile);

    /// <summary>Returns false if no application has this name.</summary>
    /// <exception cref="IOException">The file cannot be read or written.</exception>
    public bool Remove(string name)
    {
        var applications = Read();
        if (applications.RemoveAll(application => application.Name == name) == 0)
        {
            return false;
        }

        Write(applications);
        return true;
    }

    private static string Format(ExitedApplication application)
    {
        string[] fields =
        [
            application.Name, application.Type, application.Pid.ToString(CultureInfo.InvariantCulture), application.Program,
            application.Container ?? "", .. application.Addresses.Select(FormatAddress),
        ];
        return string.Join('\t', fields.Select(field => NameSanitizer.Sanitize(field, MaxFieldLength))) + "\n";
    }

    private static string FormatAddress(ApplicationAddress address) => address.SocketPath is { } socketPath
        ? $"unix {socketPath}"
        : string.Create(CultureInfo.InvariantCulture, $"tcp {address.Host} {address.Port} {address.ListenPort}");

    private static ExitedApplication? Parse(string line)
    {
        if (line.Split('\t') is not [var name, var type, var pid, var program, var container, .. var addresses])
        {
            return null;
        }

        return new ExitedApplication(
            name, type, ParseNumber(pid), program, container.Length > 0 ? container : null, [.. addresses.Select(ParseAddress)]);
    }

    private static ApplicationAddress ParseAddress(string text) => text.Split(' ') is ["tcp", var host, var port, var listenPort]
        ? new ApplicationAddress(host, ParseNumber(port)) { ListenPort = ParseNumber(listenPort) }
        : ApplicationAddress.FromSocketPath(text.Split(' ', 2)[^1]);

    private static int ParseNumber(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
