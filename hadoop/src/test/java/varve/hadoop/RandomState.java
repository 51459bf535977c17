package varve.hadoop;

import java.util.Collections;
import java.util.Random;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.security.token.delegation.DelegationKey;
import org.apache.hadoop.thirdparty.protobuf.ByteString;
import org.apache.hadoop.thirdparty.protobuf.Descriptors.FieldDescriptor;
import org.apache.hadoop.thirdparty.protobuf.Message;
import org.apache.hadoop.thirdparty.protobuf.UnknownFieldSet;
import org.apache.hadoop.yarn.api.records.ApplicationAttemptId;
import org.apache.hadoop.yarn.api.records.ApplicationId;
import org.apache.hadoop.yarn.api.records.ReservationId;
import org.apache.hadoop.yarn.api.records.impl.pb.ApplicationAttemptIdPBImpl;
import org.apache.hadoop.yarn.api.records.impl.pb.ApplicationIdPBImpl;
import org.apache.hadoop.yarn.proto.YarnProtos.ReservationAllocationStateProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.AMRMTokenSecretManagerStateProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.ApplicationAttemptStateDataProto;
import org.apache.hadoop.yarn.proto.YarnServerResourceManagerRecoveryProtos.ApplicationStateDataProto;
import org.apache.hadoop.yarn.security.client.RMDelegationTokenIdentifier;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.RMStateStore.RMState;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.VarveStateAccess;
import org.apache.hadoop.yarn.server.resourcemanager.recovery.records.impl.pb.AMRMTokenSecretManagerStatePBImpl;
import org.apache.hadoop.yarn.server.webproxy.ProxyCA;

/**
 * Random states. Every field that this Hadoop knows may be set, and each message has unknown ones.
 */
final class RandomState {
  private final Random random;

  RandomState() {
    long seed = Long.getLong("seed", System.nanoTime());
    System.out.print("(-Dseed=" + seed + ")");
    random = new Random(seed);
  }

  int below(int bound) {
    return random.nextInt(bound);
  }

  ApplicationStateDataProto application(ApplicationId id) {
    ApplicationStateDataProto.Builder builder = ApplicationStateDataProto.newBuilder();
    fill(builder, 0);
    builder
        .getApplicationSubmissionContextBuilder()
        .setApplicationId(((ApplicationIdPBImpl) id).getProto());
    return builder.build();
  }

  ApplicationAttemptStateDataProto attempt(ApplicationAttemptId id) {
    ApplicationAttemptStateDataProto.Builder builder =
        ApplicationAttemptStateDataProto.newBuilder();
    fill(builder, 0);
    return builder.setAttemptId(((ApplicationAttemptIdPBImpl) id).getProto()).build();
  }

  static RMDelegationTokenIdentifier token(int number) {
    RMDelegationTokenIdentifier token =
        new RMDelegationTokenIdentifier(new Text("alice"), new Text("yarn"), new Text("oozie"));
    token.setSequenceNumber(number);
    return token;
  }

  /** A state with records of every kind. */
  RMState state() throws Exception {
    RMState state = Samples.completed(5);
    for (int i = 1; i <= 3; i++) {
      state.getRMDTSecretManagerState().getTokenState().put(token(i), random.nextLong());
      state
          .getRMDTSecretManagerState()
          .getMasterKeyState()
          .add(new DelegationKey(i, random.nextInt(), bytes().toByteArray()));
      state
          .getReservationState()
          .put(
              "plan" + i,
              Collections.singletonMap(
                  ReservationId.newInstance(7, i),
                  (ReservationAllocationStateProto)
                      fill(ReservationAllocationStateProto.newBuilder(), 0)));
    }
    VarveStateAccess.setSequenceNumber(state, 9);
    AMRMTokenSecretManagerStateProto.Builder keys = AMRMTokenSecretManagerStateProto.newBuilder();
    fill(keys.getCurrentMasterKeyBuilder(), 0);
    fill(keys.getNextMasterKeyBuilder(), 0);
    VarveStateAccess.setAmrmTokens(state, new AMRMTokenSecretManagerStatePBImpl(keys.build()));
    ProxyCA ca = new ProxyCA();
    ca.init();
    state.getProxyCAState().setCaCert(ca.getCaCert());
    state.getProxyCAState().setCaPrivateKey(ca.getCaKeyPair().getPrivate());
    return state;
  }

  private Message fill(Message.Builder builder, int depth) {
    for (FieldDescriptor field : builder.getDescriptorForType().getFields()) {
      int count = field.isRequired() ? 1 : depth > 5 ? 0 : below(3);
      for (int i = 0; i < count; i++) {
        Object value = value(builder, field, depth);
        if (field.isRepeated()) {
          builder.addRepeatedField(field, value);
        } else {
          builder.setField(field, value);
        }
      }
    }
    UnknownFieldSet.Field unknown =
        UnknownFieldSet.Field.newBuilder()
            .addVarint(random.nextLong())
            .addLengthDelimited(bytes())
            .build();
    return builder
        .setUnknownFields(
            UnknownFieldSet.newBuilder().addField(1000 + below(1000), unknown).build())
        .build();
  }

  private Object value(Message.Builder owner, FieldDescriptor field, int depth) {
    switch (field.getJavaType()) {
      case INT:
        return random.nextInt();
      case LONG:
        return random.nextLong();
      case FLOAT:
        return random.nextFloat();
      case DOUBLE:
        return random.nextDouble();
      case BOOLEAN:
        return random.nextBoolean();
      case STRING:
        return bytes().toStringUtf8();
      case BYTE_STRING:
        return bytes();
      case ENUM:
        return field.getEnumType().getValues().get(below(field.getEnumType().getValues().size()));
      default:
        return fill(owner.newBuilderForField(field), depth + 1);
    }
  }

  private ByteString bytes() {
    byte[] bytes = new byte[1 + below(below(50) == 0 ? 10_000 : 20)];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
