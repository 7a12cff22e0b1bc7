using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Sampling;

/// <summary>Stores the record of a <see cref="RunRecorder"/>.</summary>
internal sealed class RunFile(string directory, Action<string> logWarning)
{
    private const int MaxBytes = 4096;

    private readonly string _path = Path.Combine(directory, "last-run");
    private Task _write = Task.CompletedTask;
    private bool _isFailing;

    /// <summary>Returns null if the file is missing or unusable.</summary>
    public AgentRun? Load()
    {
        try
        {
            var file = new FileInfo(_path);
            if (!file.Exists)
            {
                return null;
            }

            if (file.Length is > 0 and <= MaxBytes)
            {
                return AgentRun.Parser.ParseFrom(File.ReadAllBytes(_path));
            }

            LogDamagedFile();
            return null;
        }
        catch (InvalidProtocolBufferException)
        {
            LogDamagedFile();
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logWarning($"Failed to load the agent's run state: {DataFolder.CreateIOError(_path, "read", e).Message}");
            return null;
        }
    }

    /// <summary>Writes in the background, so that a slow disk does not delay samples. Blocks only for the final record.</summary>
    public void Save(AgentRun run)
    {
        if (run.IsStopped)
        {
            _write.Wait();
            Write(run);
        }
        else if (_write.IsCompleted)
        {
            _write = Task.Run(() => Write(run));
        }
    }

    private void LogDamagedFile() => logWarning($"{_path} is damaged, so an outage before this start cannot be reported");

    private void Write(AgentRun run)
    {
        try
        {
            ReplaceOrDelete(run);
            _isFailing = false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!_isFailing)
            {
                logWarning($"Failed to save the agent's run state: {DataFolder.CreateIOError(_path, "write", e).Message}");
            }

            _isFailing = true;
        }
    }

    private void ReplaceOrDelete(AgentRun run)
    {
        try
        {
            FileModes.WriteAtomically(_path, run.ToByteArray(), FileModes.OwnerFile);
        }
        catch (IOException) when (File.Exists(_path))
        {
            // An outdated record would make the next outage appear longer than it was.
            File.Delete(_path);
            throw;
        }
    }
}
