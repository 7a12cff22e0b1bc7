namespace ClusterMonitor.Seed.Alerting.Alerts.Unwritten;

/// <summary>The result of <see cref="UnwrittenAlertKeeper.Save"/>, which the alerts actor passes back to the keeper.</summary>
internal sealed record UnwrittenAlertsSaved(ulong Id, bool IsStored);

/// <summary>Saves the state of the alerts actor while the journal is unavailable, and removes saved states once they are written.</summary>
internal sealed class UnwrittenAlertKeeper(
    UnwrittenAlertStore store, IActorContext context, Func<(AlertsSnapshot Snapshot, long SequenceNr)> getState)
{
    /// <summary>The IDs of the stored states that the actor's state includes.</summary>
    private readonly HashSet<ulong> _includedIds = [];
    private Action<bool>? _onSaved;

    private IActorRef Writer => field ??= context.ActorOf(Props.Create(() => new StoreWriter(store)), "unwritten");

    /// <summary>Returns the states of this seed and of others that the caller must include in its state after recovery.</summary>
    public List<UnwrittenAlerts> TakeAll() => Take(store.All);

    /// <summary>Returns the states that other seeds have sent since the last call. The caller must include them in its state.</summary>
    public List<UnwrittenAlerts> TakeCopies() => Take(store.Copies);

    /// <summary>Starts to save the current state, unless an earlier save is still running.</summary>
    /// <param name="onSaved">Receives whether the state is on the disk.</param>
    public void Save(Action<bool> onSaved)
    {
        if (_onSaved is null)
        {
            _onSaved = onSaved;
            var (snapshot, sequenceNr) = getState();
            Writer.Tell(new SaveState(snapshot, sequenceNr), context.Self);
        }
    }

    /// <summary>Saves the state on the calling thread, for an actor whose children have already stopped.</summary>
    public void SaveNow()
    {
        var (snapshot, sequenceNr) = getState();
        store.Save(UnwrittenAlertsCodec.Encode(snapshot, sequenceNr));
    }

    public void Apply(UnwrittenAlertsSaved saved)
    {
        _includedIds.Add(saved.Id);
        var onSaved = _onSaved;
        _onSaved = null;
        onSaved?.Invoke(saved.IsStored);
    }

    /// <summary>Must be called periodically.</summary>
    /// <param name="isStateWritten">Whether the journal has confirmed the actor's whole state.</param>
    public void RemoveWritten(bool isStateWritten)
    {
        _includedIds.IntersectWith(store.All.Select(state => state.Id));
        if (isStateWritten && _includedIds.Count > 0)
        {
            Writer.Tell(new RemoveStates([.. _includedIds]), context.Self);
        }
    }

    private List<UnwrittenAlerts> Take(IEnumerable<UnwrittenAlerts> states) => [.. states.Where(state => _includedIds.Add(state.Id))];

    private sealed record SaveState(AlertsSnapshot Snapshot, long SequenceNr);

    private sealed record RemoveStates(ImmutableArray<ulong> Ids);

    /// <summary>Keeps compression and a slow disk from delaying the evaluation of alerts.</summary>
    private sealed class StoreWriter : ReceiveActor
    {
        public StoreWriter(UnwrittenAlertStore store)
        {
            Receive<SaveState>(save =>
            {
                var state = UnwrittenAlertsCodec.Encode(save.Snapshot, save.SequenceNr);
                Sender.Tell(new UnwrittenAlertsSaved(state.Id, store.Save(state)), Self);
            });
            Receive<RemoveStates>(remove =>
            {
                foreach (var id in remove.Ids)
                {
                    store.MarkWritten(id);
                }
            });
        }
    }
}
