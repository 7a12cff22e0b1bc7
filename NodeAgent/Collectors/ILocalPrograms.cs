using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Runs the programs of the machine's owner and gets their results: checks, jobs, own metrics.</summary>
internal interface ILocalPrograms
{
    /// <summary>Resolves a path of the settings on this machine.</summary>
    string Locate(string path);

    /// <summary>Opens a file for reading, whoever writes to it.</summary>
    /// <exception cref="IOException">It can't be opened.</exception>
    SafeFileHandle Open(string path);

    /// <summary>Whether a file is meant to be run. This includes files that will fail to start, so that their error is reported.</summary>
    bool IsProgram(string path);

    /// <summary>Starts a file with the <see cref="PlainEnvironment"/> and no input.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">It can't be started.</exception>
    RunningProgram Start(string path);

    /// <summary>Starts a command line in the same way. Its errors come with its output.</summary>
    RunningProgram StartShell(string command);

    /// <summary>Takes the messages that any user of this machine sends, until it is disposed of.</summary>
    /// <param name="mostBytes">Of a longer message the beginning is taken, which is longer by a byte.</param>
    /// <returns>Null: there is no such place.</returns>
    /// <exception cref="IOException">Another agent has it.</exception>
    IDisposable? Listen(string place, int mostBytes, Action<ReadOnlyMemory<byte>> take) =>
        Listen(place, mostBytes, (message, _) => take(message));

    /// <summary>The same, with the user id of the sender where the system provides it.</summary>
    IDisposable? Listen(string place, int mostBytes, Action<ReadOnlyMemory<byte>, uint?> take);

    /// <returns>False: nobody listens there.</returns>
    bool Send(string place, byte[] message);
}
