using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Runs locally configured programs and receives their results for checks, jobs and custom metrics.</summary>
internal interface IProgramRunner
{
    /// <summary>Resolves a configured path to a path on the host.</summary>
    string ResolvePath(string path);

    /// <summary>Opens a file for reading, even if another process is writing to it.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    SafeFileHandle OpenRead(string path);

    /// <summary>
    /// Determines whether a file is intended to be executed. This includes files that will fail to start, so that the error is reported.
    /// </summary>
    bool IsExecutable(string path);

    /// <summary>Starts an executable with the <see cref="ChildProcessEnvironment"/> and no standard input.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The process cannot be started.</exception>
    RunningProgram Start(string path);

    /// <summary>Starts a shell command like <see cref="Start"/>, with standard error redirected to standard output.</summary>
    RunningProgram StartShell(string command);

    /// <summary>Receives messages from any local user until the returned listener is disposed.</summary>
    /// <param name="maxBytes">The maximum message size. Longer messages are truncated to this size plus one byte.</param>
    /// <returns>The listener, or null if the endpoint is unavailable.</returns>
    /// <exception cref="IOException">Another agent is using the endpoint.</exception>
    IDisposable? Listen(string endpoint, int maxBytes, Action<ReadOnlyMemory<byte>> onMessage) =>
        Listen(endpoint, maxBytes, (message, _) => onMessage(message));

    /// <summary>Receives messages together with the sender's user ID, if the operating system provides it.</summary>
    IDisposable? Listen(string endpoint, int maxBytes, Action<ReadOnlyMemory<byte>, uint?> onMessage);

    /// <summary>Sends a message to a local endpoint.</summary>
    /// <returns>False if no process is listening on the endpoint.</returns>
    bool TrySend(string endpoint, byte[] message);
}
