using System.Diagnostics;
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

    /// <summary>Runs a file; null: it is no program.</summary>
    ProcessStartInfo? Run(string path);

    /// <summary>Runs a command line. Its errors come with its output.</summary>
    ProcessStartInfo Shell(string command);

    /// <summary>Asks a program that shares its terminal with this one to end.</summary>
    void End(Process program);

    /// <summary>Takes the messages that any user of this machine sends, until it is disposed of.</summary>
    /// <param name="mostBytes">Of a longer message the beginning is taken, which is longer by a byte.</param>
    /// <returns>Null: there is no such place.</returns>
    /// <exception cref="IOException">Another agent has it.</exception>
    IDisposable? Listen(string place, int mostBytes, Action<ReadOnlyMemory<byte>> take);

    /// <returns>False: nobody listens there.</returns>
    bool Send(string place, byte[] message);
}
