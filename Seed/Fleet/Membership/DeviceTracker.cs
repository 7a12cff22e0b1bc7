namespace ClusterMonitor.Seed.Fleet.Membership;

/// <summary>
/// Registers devices and applies their check state. Each seed evaluates its own checks, so device state is not replicated.
/// </summary>
internal sealed class DeviceTracker(AvailabilityTracker tracker)
{
    private const int MaxDescriptionLength = 256;

    /// <summary>
    /// The boot time is computed from the device's uptime, so it varies with latency and clock drift. Smaller differences are ignored to
    /// avoid a journal event for each poll.
    /// </summary>
    private const long BootTimeToleranceMs = 60_000;

    public MembershipEffects HandleDeviceStatus(DeviceStatusChanged device, ClockReading now)
    {
        var effects = tracker.BeginUpdate(now);
        var previousHello = tracker.State.Find(device.NodeId)?.Hello;
        var hello = CreateDeviceHello(device, previousHello, now);
        if (!hello.Equals(previousHello))
        {
            tracker.RegisterNode(hello, previousHello, previousAddress: null, now, effects);
        }

        var node = tracker.State.Find(device.NodeId)!;
        ApplyCheckState(node, new NodeInput.CheckState(device.State, device.Reason), now, effects);
        foreach (var part in device.MissedOutages.SelectMany(node.History.GetDifferingParts))
        {
            new CorrectionRecorder(tracker.State, now, effects).Record(node, part);
        }

        if (device.Correction is { } correction)
        {
            // The transitions of the node are slightly later than those of the check.
            var isPast = correction.State == AvailabilityState.AvailabilityUnknown;
            var nextChange = isPast ? node.History.Transitions.FirstOrDefault(change => change.TimeMs >= correction.ToMs) : null;
            foreach (var part in node.History.GetDifferingParts(correction with { ToMs = nextChange?.TimeMs ?? now.WallMs }))
            {
                new CorrectionRecorder(tracker.State, now, effects).Record(node, part);
            }
        }

        return effects;
    }

    public MembershipEffects HandleDevicesConfigured(DevicesConfigured devices, ClockReading now)
    {
        var effects = tracker.BeginUpdate(now);
        foreach (var (id, node) in tracker.State.Nodes.Where(n => n.Value.IsDevice && !devices.ActiveIds.Contains(n.Key)))
        {
            var reason = devices.InactiveReasons.GetValueOrDefault(id, ChecksConfigured.RemovedReason);
            ApplyCheckState(node, new NodeInput.CheckState(AvailabilityState.AvailabilityLeft, reason), now, effects);
        }

        return effects;
    }

    private NodeHello CreateDeviceHello(DeviceStatusChanged device, NodeHello? previous, ClockReading now)
    {
        var isNameTaken = tracker.State.FindByName(device.Name) is { IsDevice: false };
        var hello = new NodeHello
        {
            NodeId = device.NodeId,
            Name = isNameTaken ? device.Name + DeviceNode.ConflictSuffix : device.Name,
            Incarnation = DeviceNode.Incarnation,
            Address = device.Address,
            Os = previous?.Os ?? "",
            BootedMs = previous?.BootedMs ?? 0,
            Labels = { device.Labels.ToDictionary() },
        };
        if (device.Values?.Reading is { } reading)
        {
            hello.Os = reading.Description[..Math.Min(reading.Description.Length, MaxDescriptionLength)];
            var bootedMs = reading.UptimeMs > 0 && reading.UptimeMs < now.WallMs ? now.WallMs - reading.UptimeMs : 0;
            if (Math.Abs(bootedMs - hello.BootedMs) > BootTimeToleranceMs)
            {
                hello.BootedMs = bootedMs;
            }
        }

        return hello;
    }

    private void ApplyCheckState(NodeRecord node, NodeInput.CheckState check, ClockReading now, MembershipEffects effects)
    {
        var previous = node.Observations;
        if (check == previous.CheckState)
        {
            return;
        }

        tracker.ApplyInput(node, check, now, effects);

        // Alerting discards the identity of a device that has left, so publish the identity with each change.
        effects.MarkIdentityChanged(node.Hello.NodeId);

        // Stop sampling the last reading. The down and left transitions already do this for all nodes.
        if (node.Observations.State != previous.State
            && node.Observations.State is AvailabilityState.AvailabilityUnknown or AvailabilityState.AvailabilityExpectedOff)
        {
            effects.AddTerminatedAgent(node.Hello.NodeId, DeviceNode.Incarnation);
        }
    }
}
