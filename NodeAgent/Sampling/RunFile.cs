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
            if (!PathProbe.FileExists(_path))
            {
                return null;
            }

            var file = new FileInfo(_path);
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
            Replace(run.ToByteArray());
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

    private void Replace(byte[] content)
    {
        try
        {
            FileModes.WriteAtomically(_path, content, FileModes.OwnerFile);
        }
        catch (IOException) when (File.Exists(_path))
        {
            OverwriteOrDelete(content);
        }
    }

    /// <summary>The record fits in the block that the file already has, so this works on a full disk unless it is copy-on-write.</summary>
    private void OverwriteOrDelete(byte[] content)
    {
        try
        {
            using var stream = new FileStream(_path, FileMode.Open, FileAccess.Write);
            stream.Write(content);
            stream.SetLength(content.Length);
            stream.Flush(flushToDisk: true);
        }
        catch (IOException)
        {
            // An outdated record would make the next outage appear longer than it was.
            File.Delete(_path);
            throw;
        }
    }
}
