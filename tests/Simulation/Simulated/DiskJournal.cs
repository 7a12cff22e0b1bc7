namespace ClusterMonitor.Simulation.Simulated;

/// <summary>A single-threaded journal plugin that replies when the simulated disk completes each operation.</summary>
internal sealed class DiskJournal : UntypedActor
{
    private readonly SimulatedDisk _disk = SimulatedSystem.From(Context.System).Disk;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WriteMessages write:
                Write(write);
                break;
            case ReplayMessages replay:
                _disk.Read(error => Replay(replay, error));
                break;
            case DeleteMessagesTo delete:
                var to = delete.ToSequenceNr;
                _disk.Write(
                    () => _disk.Delete(delete.PersistenceId, to),
                    error => delete.PersistentActor.Tell(error is null
                        ? new DeleteMessagesSuccess(to)
                        : new DeleteMessagesFailure(error, to)));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Write(WriteMessages write)
    {
        var messages = write.Messages.ToList();
        var events = messages.OfType<AtomicWrite>().SelectMany(a => (IEnumerable<IPersistentRepresentation>)a.Payload).ToList();
        var rows = events.ConvertAll(e => (e.PersistenceId, Row: DiskRow.Serialize(e.SequenceNr, e.Payload)));
        if (events.Count > 0)
        {
            _disk.Write(
                () =>
                {
                    foreach (var row in rows)
                    {
                        _disk.GetAllEvents(row.PersistenceId).Add(row.Row);
                    }
                },
                error => SendWriteResults(write, messages, error));
        }
        else
        {
            // Non-persistent messages are not written but must stay ordered with earlier writes.
            _disk.Read(_ => SendWriteResults(write, messages, null));
        }
    }

    private static void SendWriteResults(WriteMessages write, List<IPersistentEnvelope> messages, Exception? error)
    {
        write.PersistentActor.Tell(error is null
            ? WriteMessagesSuccessful.Instance
            : new WriteMessagesFailed(error, messages.OfType<AtomicWrite>().Count()));
        foreach (var message in messages)
        {
            if (message is not AtomicWrite atomic)
            {
                write.PersistentActor.Tell(new LoopMessageSuccess(message.Payload, write.ActorInstanceId), message.Sender);
                continue;
            }

            foreach (var e in (IEnumerable<IPersistentRepresentation>)atomic.Payload)
            {
                write.PersistentActor.Tell(
                    error is null
                        ? new WriteMessageSuccess(e, write.ActorInstanceId)
                        : new WriteMessageFailure(e, error, write.ActorInstanceId),
                    e.Sender);
            }
        }
    }

    private void Replay(ReplayMessages replay, Exception? error)
    {
        if (error is not null)
        {
            replay.PersistentActor.Tell(new ReplayMessagesFailure(error));
            return;
        }

        foreach (var row in _disk
            .GetEvents(replay.PersistenceId)
            .Where(r => r.SequenceNr >= replay.FromSequenceNr && r.SequenceNr <= replay.ToSequenceNr))
        {
            replay.PersistentActor.Tell(
                new ReplayedMessage(new Persistent(row.Deserialize(), row.SequenceNr, replay.PersistenceId, row.Manifest)));
        }

        replay.PersistentActor.Tell(new RecoverySuccess(_disk.GetAllEvents(replay.PersistenceId).LastOrDefault().SequenceNr));
    }
}

internal sealed class DiskSnapshots : UntypedActor
{
    private readonly SimulatedDisk _disk = SimulatedSystem.From(Context.System).Disk;

    protected override void OnReceive(object message)
    {
        var replyTo = Sender;
        switch (message)
        {
            case LoadSnapshot load:
                _disk.Read(error => replyTo.Tell(error is null ? Load(load) : new LoadSnapshotFailed(error)));
                break;
            case SaveSnapshot save:
                var row = DiskRow.Serialize(save.Metadata.SequenceNr, save.Snapshot);
                _disk.Write(
                    () => _disk.GetSnapshots(save.Metadata.PersistenceId).Add(row),
                    error => replyTo.Tell(error is null
                        ? new SaveSnapshotSuccess(save.Metadata)
                        : new SaveSnapshotFailure(save.Metadata, error)));
                break;
            case DeleteSnapshots delete:
                _disk.Write(
                    () => _disk.GetSnapshots(delete.PersistenceId).RemoveAll(s => s.SequenceNr <= delete.Criteria.MaxSequenceNr),
                    error => replyTo.Tell(error is null
                        ? new DeleteSnapshotsSuccess(delete.Criteria)
                        : new DeleteSnapshotsFailure(delete.Criteria, error)));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private LoadSnapshotResult Load(LoadSnapshot load)
    {
        var newest = _disk.GetSnapshots(load.PersistenceId).LastOrDefault(s => s.SequenceNr <= load.Criteria.MaxSequenceNr);
        return new LoadSnapshotResult(
            newest.Payload is null
                ? null
                : new SelectedSnapshot(
                    new SnapshotMetadata(load.PersistenceId, newest.SequenceNr, DateTime.UnixEpoch), newest.Deserialize()),
            load.ToSequenceNr);
    }
}
